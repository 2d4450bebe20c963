import Base

extension ClusterHealth {
  /// Returns the findings that affect an object, for `keelson why`. `kind` is in lowercase, and
  /// `node` and `claims` are those of a pod.
  public func findings(
    about kind: String, namespace: String, name: String, node: String, claims: [String] = []
  )
    -> [HealthFinding]
  {
    let subjects = ([(kind, name)] + claims.map { ("persistentvolumeclaim", $0) }).map {
      OperationalProblem.objectSubject($0, namespace: namespace, name: $1)
    }
    func isFindingOnNode(_ node: String, _ finding: HealthFinding) -> Bool {
      !node.isEmpty && (finding.host == node || isSingleHost && !finding.host.isEmpty)
    }
    return findings.filter { finding in
      if finding.id == .hostRetiring { return kind == "node" && finding.host == name }
      guard finding.severity != .info else { return false }
      let affectsTraffic = [.podNetworkDown, .servicesDown, .clusterDNSDown].contains(finding.id)
      switch kind {
      case _ where subjects.contains(finding.subject): return true
      case "deployment":
        // A ReplicaSet's name is that of its Deployment and a hash.
        let set = OperationalProblem.objectSubject("replicaset", namespace: namespace, name: name)
        return finding.subject.split(atLast: "-")?.before == set[...]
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
