using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Outside;

public sealed class EnvironmentProxyTests
{
    [Fact]
    public void Each_scheme_has_its_proxy()
    {
        var proxy = Read("HTTP_PROXY=http://plain.lan:3128", "https_proxy=secure.lan:8080");
        Assert.Equal(new Uri("http://plain.lan:3128"), proxy.GetProxy(new Uri("http://example.org/")));
        Assert.Equal(new Uri("http://secure.lan:8080"), proxy.GetProxy(new Uri("https://example.org/")));
        Assert.Null(proxy.Problem);
    }

    [Theory]
    [InlineData("https://registry.example.org/", false)]
    [InlineData("https://example.net/", false)]
    [InlineData("https://notexample.net/", true)]
    [InlineData("https://sub.only.org/", false)]
    [InlineData("https://only.org/", true)]
    [InlineData("https://10.1.2.3/", false)]
    [InlineData("https://11.1.2.3/", true)]
    [InlineData("https://192.0.2.7/", false)]
    [InlineData("https://[fd00::1]:5000/", false)]
    [InlineData("https://ported.org:5000/", false)]
    [InlineData("https://ported.org/", true)]
    [InlineData("https://localhost:5000/", false)]
    [InlineData("https://127.0.0.1/", false)]
    [InlineData("https://[::1]/", false)]
    [InlineData("https://docker.io/", true)]
    public void Exceptions_are_hosts_domains_networks_and_this_machine(string address, bool isProxied)
    {
        var proxy = Read(
            "HTTPS_PROXY=http://proxy.lan:3128",
            "NO_PROXY=registry.example.org, example.net,.only.org,10.0.0.0/8,192.0.2.7,fd00::/8,ported.org:5000");
        Assert.Equal(isProxied, proxy.GetProxy(new Uri(address)) is not null);
        Assert.Equal(isProxied, !proxy.IsBypassed(new Uri(address)));
    }

    [Fact]
    public void The_socks_address_of_curl_is_accepted()
    {
        var proxy = Read("ALL_PROXY=socks5h://127.0.0.1:1080");
        var address = proxy.GetProxy(new Uri("https://example.org/"))!;
        Assert.Equal(("socks5", "127.0.0.1:1080"), (address.Scheme, address.Authority));
        Assert.Null(proxy.Problem);
    }

    [Fact]
    public void A_star_excepts_everything() =>
        Assert.Null(Read("ALL_PROXY=http://proxy.lan", "NO_PROXY=*").GetProxy(new Uri("https://example.org/")));

    [Fact]
    public void A_login_is_kept_apart_from_the_address()
    {
        var proxy = Read("HTTPS_PROXY=http://ann:s%40cret@proxy.lan:3128");
        var address = proxy.GetProxy(new Uri("https://example.org/"))!;
        Assert.Equal("http://proxy.lan:3128/", address.ToString());
        var login = proxy.Credentials!.GetCredential(address, "Basic")!;
        Assert.Equal(("ann", "s@cret"), (login.UserName, login.Password));
    }

    [Theory]
    [InlineData("ftp://proxy.lan")]
    [InlineData("http://user:secret@")]
    [InlineData("http://user:secret@proxy.lan:port")]
    public void An_invalid_variable_is_named_without_its_value(string value) =>
        Assert.Equal(
            "HTTPS_PROXY is invalid; expected http://[USER:PASSWORD@]HOST:PORT", Read($"HTTPS_PROXY={value}").Problem);

    private static EnvironmentProxy Read(params string[] variables) =>
        new(name => variables.Select(v => v.Split('=', 2)).FirstOrDefault(v => v[0] == name)?[1]);
}
