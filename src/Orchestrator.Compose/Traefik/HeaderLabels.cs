namespace Orchestrator.Compose.Traefik;

/// <summary>Translates Traefik's middleware "headers".</summary>
internal static class HeaderLabels
{
    private static readonly (string Label, string Header)[] s_texts =
    [
        ("contentSecurityPolicy", "Content-Security-Policy"), ("referrerPolicy", "Referrer-Policy"),
        ("contentSecurityPolicyReportOnly", "Content-Security-Policy-Report-Only"),
        ("permissionsPolicy", "Permissions-Policy"), ("featurePolicy", "Feature-Policy"),
    ];

    public static void Translate(LabelGroup labels, RouteText route)
    {
        foreach (var header in labels.TakeBelow("customRequestHeaders."))
            route.Set($"request_headers/{header.Key}", header);
        foreach (var header in labels.TakeBelow("customResponseHeaders."))
            route.Set($"response_headers/{header.Key}", header);
        foreach (var (label, header) in s_texts)
            route.Set($"response_headers/{header}", labels.Take(label));
        route.SetIf("response_headers/X-Content-Type-Options", labels.Take("contentTypeNosniff"), "nosniff");
        SetEither("X-Frame-Options", "customFrameOptionsValue", "frameDeny", "DENY");
        SetEither("X-XSS-Protection", "customBrowserXSSValue", "browserXssFilter", "1; mode=block");
        TranslateHsts(labels, route);
        TranslateCors(labels, route);

        void SetEither(string header, string custom, string flag, string usual)
        {
            var (own, wanted) = (labels.Take(custom), labels.Take(flag));
            route.Set($"response_headers/{header}", own);
            route.SetIf($"response_headers/{header}", own is null ? wanted : null, usual);
        }
    }

    private static void TranslateHsts(LabelGroup labels, RouteText route)
    {
        var (subdomains, preload) = (labels.Take("stsIncludeSubdomains"), labels.Take("stsPreload"));
        var isForced = labels.Take("forceSTSHeader") is { IsTrue: true };
        if (labels.Take("stsSeconds") is not { Value: not "0" } seconds)
            return;
        if (isForced)
        {
            route.Set("response_headers/Strict-Transport-Security", seconds, $"max-age={seconds.Value}"
                + (subdomains is { IsTrue: true } ? "; includeSubDomains" : "")
                + (preload is { IsTrue: true } ? "; preload" : ""));
            return;
        }
        route.Set("hsts/max_age", seconds, seconds.Duration);
        route.SetIf("hsts/subdomains", subdomains);
        route.SetIf("hsts/preload", preload);
    }

    private static void TranslateCors(LabelGroup labels, RouteText route)
    {
        route.SetList("cors/origins", labels.Take("accessControlAllowOriginList"));
        route.SetList("cors/methods", labels.Take("accessControlAllowMethods"));
        route.SetList("cors/headers", labels.Take("accessControlAllowHeaders"));
        route.SetList("cors/expose", labels.Take("accessControlExposeHeaders"));
        route.SetIf("cors/credentials", labels.Take("accessControlAllowCredentials"));
        var age = labels.Take("accessControlMaxAge");
        route.Set("cors/max_age", age, age?.Duration);
        labels.Ignore("addVaryHeader");
    }
}
