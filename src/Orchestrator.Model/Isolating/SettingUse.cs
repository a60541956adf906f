namespace Orchestrator.Model.Isolating;

/// <param name="Key">The compose key, such as "pre_stop/0/privileged".</param>
/// <param name="Value">The part of its value that matters, or an empty text for all of it.</param>
public readonly record struct SettingUse(string Key, string Value = "");
