// The platform analyzer reports each use of this project in code that also runs on other systems.
[assembly: System.Runtime.Versioning.SupportedOSPlatform("linux")]
