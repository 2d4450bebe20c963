import Base

extension ClusterHealth {
  /// Returns the findings that affect an object, for `keelson why`. `kind` is in lowercase, and
  /// `node` is the node of a pod.
  public func findings(about kind: String, namespace: String, name: String, node: String)
    -> [HealthFinding]
  {
    let subject = OperationalProblem.objectSubject(kind, namespace: namespace, name: name)
    func isFindingOnNode(_ node: String, _ finding: HealthFinding) -> Bool {
      !node.isEmpty && (finding.host == node || isSingleHost && !finding.host.isEmpty)
    }
    return findings.filter { finding in
      guard finding.severity != .info else { return false }
      let affectsTraffic = [.podNetworkDown, .servicesDown, .clusterDNSDown].contains(finding.id)
      switch kind {
      case _ where finding.subject == subject: return true
      case "node":
        return isFindingOnNode(name, finding)
          && (affectsTraffic || finding.id.rank <= HealthFinding.ID.clockSkew.rank
            || [.ingressDown, .proxyDown, .dnsDown].contains(finding.id))
      case "pod": return affectsTraffic && isFindingOnNode(node, finding)
      case "service": return affectsTraffic
      case "ingress", "gateway", "httproute", "grpcroute":
        return finding.id == .podNetworkDown || finding.id == .ingressDown
      default: return false
      }
    }
  }
}
