using System.Text.Json.Nodes;
using CsCheck;
using Xunit;
using static Orchestrator.Integration.DockerPeer;

namespace Orchestrator.Integration;

/// <summary>Sends the same requests to the real Docker Engine and to an agent. Each field that Docker shows as it was
/// sent must come back from the agent in the same way.</summary>
public sealed class DockerReadBackTests
{
    private const int Samples = 40;

    // Each line has the path of a field, and its values with " | " between them.
    private const string Container = """
        Cmd ["sleep","1"] | ["sh","-c","echo $A"]
        Entrypoint ["/bin/env"] | ["/bin/sh","-c"]
        Env ["B=2","A=1"] | ["A=x=y","EMPTY="] | ["A=ü","UNSET"]
        Labels {"b":"2","a":""}
        User "7" | "7:8" | "root"
        WorkingDir "/tmp" | "/new/place"
        Hostname "box"
        Domainname "example.test"
        Tty true
        OpenStdin true
        StopSignal "SIGINT" | "15"
        StopTimeout 0 | 25
        ExposedPorts {"53/udp":{},"80/tcp":{}} | {"80/tcp":{},"9010-9050/tcp":{}}
        Volumes {"/unnamed":{}}
        Healthcheck {"Test":["CMD","true"],"Interval":2000000000,"Retries":2} | {"Test":["NONE"]}
        HostConfig.Binds ["data:/data:ro","/tmp:/host"] | ["/tmp:/host:rw,z"]
        HostConfig.Mounts [{"Type":"volume","Source":"more","Target":"/more"}] | [{"Type":"tmpfs","Target":"/t"}]
        HostConfig.Tmpfs {"/scratch":"size=1m"} | {"/scratch":""}
        HostConfig.PortBindings {"80/tcp":[{"HostIp":"::1","HostPort":"8080"}]}
        HostConfig.PublishAllPorts true
        HostConfig.NetworkMode "bridge" | "none"
        HostConfig.RestartPolicy {"Name":"on-failure","MaximumRetryCount":3} | {"Name":"always","MaximumRetryCount":0}
        HostConfig.LogConfig {"Type":"json-file","Config":{"max-size":"10m"}} | {"Type":"local","Config":{}}
        HostConfig.CapAdd ["CAP_NET_ADMIN"] | ["SYS_TIME","NET_ADMIN"]
        HostConfig.CapDrop ["ALL"]
        HostConfig.Dns ["10.0.0.2","10.0.0.1"]
        HostConfig.DnsSearch ["example.test"]
        HostConfig.ExtraHosts ["db:10.0.0.1"]
        HostConfig.GroupAdd ["9"]
        HostConfig.IpcMode "private" | "shareable" | "host"
        HostConfig.CgroupnsMode "private" | "host"
        HostConfig.PidMode "host"
        HostConfig.Init true | false
        HostConfig.ReadonlyRootfs true
        HostConfig.SecurityOpt ["no-new-privileges"] | ["seccomp=unconfined"]
        HostConfig.Sysctls {"net.ipv4.ip_forward":"0"}
        HostConfig.Ulimits [{"Name":"nofile","Hard":2048,"Soft":1024}]
        HostConfig.Devices [{"PathOnHost":"/dev/null","PathInContainer":"/dev/nothing","CgroupPermissions":"rw"}]
        HostConfig.DeviceCgroupRules ["c 7:128 rwm"]
        HostConfig.ShmSize 1048576
        HostConfig.Memory 67108864
        HostConfig.MemoryReservation 33554432
        HostConfig.MemorySwappiness 0 | 40
        HostConfig.OomKillDisable true | false
        HostConfig.BlkioWeight 300
        HostConfig.BlkioDeviceWriteBps [{"Path":"/dev/null","Rate":1000}]
        HostConfig.BlkioDeviceReadIOps [{"Path":"/dev/null","Rate":10}]
        HostConfig.NanoCpus 500000000
        HostConfig.CpuShares 512
        HostConfig.CpusetCpus "0"
        HostConfig.PidsLimit 100
        HostConfig.OomScoreAdj 300
        HostConfig.Isolation "default"
        """;

    // A subnet without a gateway is shown with one, because scripts for earlier releases may read it.
    private const string Network = """
        Driver "bridge"
        Internal true
        Attachable true
        Labels {"b":"2","a":""}
        Options {"com.docker.network.driver.mtu":"1400"} | {"com.docker.network.bridge.enable_icc":"true"}
        IPAM.Config [{"Subnet":"10.71.0.0/16","IPRange":"10.71.5.0/24","Gateway":"10.71.0.1"}]
        """;

    private const string Service = """
        Labels {"b":"2","a":""}
        UpdateConfig {"Parallelism":2,"FailureAction":"rollback","MaxFailureRatio":0.25,"Order":"start-first"}
        EndpointSpec {"Mode":"dnsrr"} | {"Mode":"vip","Ports":[{"Protocol":"tcp","TargetPort":80,"PublishMode":"host"}]}
        TaskTemplate.ContainerSpec.Args ["echo","$HOME"]
        TaskTemplate.ContainerSpec.Env ["B=2","A=1"]
        TaskTemplate.ContainerSpec.CapabilityAdd ["CAP_NET_ADMIN"] | ["SYS_TIME"]
        TaskTemplate.ContainerSpec.Hosts ["10.0.0.1 db other"]
        TaskTemplate.ContainerSpec.Init true | false
        TaskTemplate.ContainerSpec.StopGracePeriod 3000000000
        TaskTemplate.ContainerSpec.Mounts [{"Type":"volume","Source":"kept","Target":"/data"}]
        TaskTemplate.ContainerSpec.Healthcheck {"Test":["CMD","true"],"Interval":2000000000}
        TaskTemplate.Placement {"Platforms":[{"Architecture":"amd64","OS":"linux"}]} | {"MaxReplicas":1}
        TaskTemplate.Resources.Limits {"NanoCPUs":500000000} | {"MemoryBytes":67108864,"Pids":50}
        TaskTemplate.Resources.Reservations {"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}
        TaskTemplate.RestartPolicy {"Condition":"on-failure","MaxAttempts":2}
        TaskTemplate.LogDriver {"Name":"json-file","Options":{"max-size":"10m"}} | {"Name":"journald"}
        """;

    [Fact, Slow(Part.Peers)]
    public async Task Containers_networks_and_services_come_back_as_they_do_from_Docker()
    {
        await using var peer = new DockerPeer();
        await peer.RunAsync("up");
        var (docker, agent) = (peer.Docker, peer.Agent);
        await CompareAsync(docker, agent, "containers", """{"Image":"busybox:1","Cmd":["true"]}""", Container);
        await CompareAsync(docker, agent, "networks", "{}", Network);
        const string stopped = """
            {"Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":{"ContainerSpec":{"Image":"busybox:1"}}}
            """;
        await CompareAsync(docker, agent, "services", stopped, Service);
    }

    private static async Task CompareAsync(HttpClient docker, HttpClient agent, string kind, string least, string table)
    {
        var (faults, made) = (new SortedSet<string>(StringComparer.Ordinal), 0);
        await Fields(table).Seeded().SampleAsync(async fields =>
        {
            var body = JsonNode.Parse(least)!;
            body["Name"] = $"sample{made++}";
            foreach (var (path, value) in fields)
                Put(body, path, JsonNode.Parse(value)!);
            var (judge, shown) = (await ReadBackAsync(docker, kind, body), await ReadBackAsync(agent, kind, body));
            foreach (var (path, value) in fields)
                if (JsonNode.DeepEquals(Find(judge, path), JsonNode.Parse(value))
                    && !JsonNode.DeepEquals(Find(shown, path), JsonNode.Parse(value)))
                    faults.Add($"{kind}: {string.Join('.', path)} {value} became {Find(shown, path)?.ToJsonString()}");
        }, iter: Samples, threads: 1);
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private static Gen<List<(string[] Path, string Value)>> Fields(string table)
    {
        var rows = table.Split('\n').Select(line => line.Split(' ', 2))
            .Select(row => (Path: row[0].Split('.'), Values: row[1].Split(" | "))).ToList();
        // A number beyond the values of a field leaves it out.
        return Gen.Int[0, 5].Array[rows.Count].Select(numbers => rows.Zip(numbers)
            .Where(pair => pair.Second < pair.First.Values.Length)
            .Select(pair => (pair.First.Path, pair.First.Values[pair.Second])).ToList());
    }

    /// <summary>Returns the inspection in the form of the request, and removes the object.</summary>
    private static async Task<JsonNode> ReadBackAsync(HttpClient engine, string kind, JsonNode body)
    {
        var created = await CallAsync(engine, HttpMethod.Post, $"{kind}/create", body);
        var path = $"{kind}/{created["Id"] ?? created["ID"]}";
        var shown = await CallAsync(engine, HttpMethod.Get, kind == "containers" ? $"{path}/json" : path);
        await CallAsync(engine, HttpMethod.Delete, $"{path}?v=1");
        if (kind != "containers")
            return shown["Spec"] ?? shown;
        shown["Config"]!["HostConfig"] = shown["HostConfig"]!.DeepClone();
        return shown["Config"]!;
    }

    private static void Put(JsonNode root, string[] path, JsonNode value) =>
        path[..^1].Aggregate(root, (node, name) => node[name] ??= new JsonObject())[path[^1]] = value;

    private static JsonNode? Find(JsonNode root, string[] path) =>
        path.Aggregate<string, JsonNode?>(root, (node, name) => node?[name]);
}
