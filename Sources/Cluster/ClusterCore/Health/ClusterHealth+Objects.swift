import Base

extension ClusterHealth {
  /// The findings that keep traffic from reaching pods.
  private static let ofTraffic: Set<Finding.ID> = [.podNetworkDown, .servicesDown, .clusterDNSDown]

  /// Returns the findings that affect an object, for `keelson why`. `kind` is in lowercase, and
  /// `node` is the node of a pod.
  public func findings(about kind: String, namespace: String, name: String, node: String)
    -> [Finding]
  {
    let subject = Problem.subject(kind, namespace: namespace, name: name)
    func isOn(_ node: String, _ finding: Finding) -> Bool {
      !node.isEmpty && (finding.host == node || isSingleHost && !finding.host.isEmpty)
    }
    return findings.filter { finding in
      guard finding.severity != .info else { return false }
      let isOfTraffic = Self.ofTraffic.contains(finding.id)
      switch kind {
      case _ where finding.subject == subject: return true
      case "node":
        return isOn(name, finding) && (isOfTraffic || finding.id.rank <= Finding.ID.clockSkew.rank)
          || isOn(name, finding) && [.ingressDown, .proxyDown, .dnsDown].contains(finding.id)
      case "pod": return isOfTraffic && isOn(node, finding)
      case "service": return isOfTraffic
      case "ingress", "gateway", "httproute", "grpcroute":
        return finding.id == .podNetworkDown || finding.id == .ingressDown
      default: return false
      }
    }
  }
}
