public import JSON
public import KubeClientCore

extension APIObjectReference {
  /// `object` is nil if it does not exist.
  public func unhealthyReason(of object: JSONValue?) -> String? {
    guard let object else { return "\(self) is missing" }
    guard !object.isBeingDeleted else { return "\(self) is being deleted" }
    switch kind {
    case "Deployment", "StatefulSet": return unhealthyReason(ofWorkload: object)
    case "CustomResourceDefinition":
      return object.condition("Established")["status"] == "True"
        ? nil : "\(self) is not established"
    default: return nil
    }
  }

  private func unhealthyReason(ofWorkload object: JSONValue) -> String? {
    func statusInteger(_ field: String) -> Int64 { object["status"]?[field]?.int64 ?? 0 }
    guard object.isObserved, statusInteger("updatedReplicas") == statusInteger("replicas")
    else { return "\(self) is rolling out" }
    let (ready, desired) = (statusInteger("readyReplicas"), object["spec"]?["replicas"]?.int64 ?? 1)
    return ready >= max(1, desired) ? nil : "\(self) has \(ready) of \(desired) pods ready"
  }
}

extension JSONValue {
  /// The reason why this pod is not ready, if its status gives one.
  public var podWaitingReason: String? {
    let containers = self["status"]?["containerStatuses"]?.array ?? []
    let conditions = self["status"]?["conditions"]?.array ?? []
    let causes =
      containers.compactMap { $0["state"]?["waiting"] }
      + conditions.filter { $0["status"] == "False" }
    return causes.compactMap { ($0["message"] ?? $0["reason"])?.string }.first
  }
}
