public import DNS

/// The pod's name resolution files. They match the kubelet's, including the comments, which
/// programs and the Kubernetes conformance tests look for.
extension SandboxSpec {
  /// Returns /etc/hosts for a pod with its own network namespace.
  public func hostsFile(addresses: [String]) -> String {
    let fixed = """
      # Kubernetes-managed hosts file.
      127.0.0.1\tlocalhost
      ::1\tlocalhost ip6-localhost ip6-loopback
      fe00::0\tip6-localnet
      fe00::0\tip6-mcastprefix
      fe00::1\tip6-allnodes
      fe00::2\tip6-allrouters

      """
    return fixed + addresses.map { Self.hostsFileLine($0, hostNames) }.joined() + aliasLines
  }

  public func hostsFile(ofHost text: String) -> String {
    "# Kubernetes-managed hosts file (host network).\n" + text + aliasLines
  }

  public func resolverConfiguration(
    host: ResolverConfiguration, settings: NetworkSettings
  ) -> ResolverConfiguration {
    var base = dnsPolicy == .configOnly ? ResolverConfiguration() : host
    if usesClusterDNS, !settings.clusterDNS.isEmpty {
      let domain = settings.clusterDomain
      let clusterSearches =
        domain.isEmpty ? [] : ["\(pod.namespace).svc.\(domain)", "svc.\(domain)", domain]
      base = ResolverConfiguration(
        servers: settings.clusterDNS, searches: clusterSearches + host.searches,
        options: ["ndots:5"])
    }
    return base.merging(dns)
  }

  private var usesClusterDNS: Bool {
    switch dnsPolicy {
    case .clusterFirst: !usesHostNetwork
    case .clusterFirstWithHostNetwork: true
    case .host, .configOnly: false
    }
  }

  private var aliasLines: String {
    guard !aliases.isEmpty else { return "" }
    return "\n# Entries added by HostAliases.\n"
      + aliases.map { Self.hostsFileLine($0.address, $0.names) }.joined()
  }

  private static func hostsFileLine(_ address: String, _ names: [String]) -> String {
    ([address] + names).joined(separator: "\t") + "\n"
  }
}
