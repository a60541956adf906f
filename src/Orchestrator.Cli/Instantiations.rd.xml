<!--
  A native program creates the generic types of a gRPC call when it first makes that call. That is a large part of the
  time of a short command, so the compiler creates them for `orc build` and for unary calls (see UntypedMethods).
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
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.GrpcCall`2[
        [System.Object, System.Private.CoreLib], [System.Object, System.Private.CoreLib]]" />
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.Retry.RetryCall`2[
        [System.Object, System.Private.CoreLib], [System.Object, System.Private.CoreLib]]" />
      <Type Dynamic="Required All" Name="Grpc.Net.Client.Internal.Retry.HedgingCall`2[
        [System.Object, System.Private.CoreLib], [System.Object, System.Private.CoreLib]]" />
      <Type Name="Grpc.Net.Client.Internal.HttpClientCallInvoker">
        <Method Name="AsyncUnaryCall" Dynamic="Required">
          <GenericArgument Name="System.Object, System.Private.CoreLib" />
          <GenericArgument Name="System.Object, System.Private.CoreLib" />
        </Method>
      </Type>
    </Assembly>
  </Application>
</Directives>
