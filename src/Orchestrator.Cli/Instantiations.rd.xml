<!--
  A native program creates the generic types of a gRPC call when it first makes that call. That is a large part of the
  time of an unchanged build, so the compiler creates them for `orc build`.
-->
<Directives xmlns="http://schemas.microsoft.com/netfx/2013/01/metadata">
  <Application>
    <Assembly Name="Grpc.Net.Client">
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.GrpcCall`2[
        [Orchestrator.Model.BuildInput, Orchestrator.Protos], [Orchestrator.Model.BuildOutput, Orchestrator.Protos]]" />
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.Retry.RetryCall`2[
        [Orchestrator.Model.BuildInput, Orchestrator.Protos], [Orchestrator.Model.BuildOutput, Orchestrator.Protos]]" />
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.Retry.HedgingCall`2[
        [Orchestrator.Model.BuildInput, Orchestrator.Protos], [Orchestrator.Model.BuildOutput, Orchestrator.Protos]]" />
    </Assembly>
  </Application>
</Directives>
