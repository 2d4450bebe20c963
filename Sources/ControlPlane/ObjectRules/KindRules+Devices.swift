import JSON
import Objects
import ReconcilerKit

extension KindRules {
  static let devices: [Kind: KindRules] = [
    .deviceClass: KindRules(countsGenerations: true, content: { $0.validateDeviceClass($1) }),
    .resourceSlice: KindRules(
      countsGenerations: true, completion: setTaintTimes,
      content: { $0.validateResourceSlice($1) },
      update: { $0.validateResourceSliceUpdate($1, replacing: $2) }),
    .resourceClaim: KindRules(
      defaults: { _ = claimDefaults(&$0) },
      clusterAdmission: { adminAccess(in: $0["spec"], of: $0, .resourceClaim, $1) },
      newStatus: { $0["status"] = [:] }, content: { $0.validateResourceClaimSpec(of: $1) },
      update: { $0.validateImmutableValue("spec", of: $1, replacing: $2) },
      status: { $0.validateResourceClaimStatus($1) }),
    .resourceClaimTemplate: KindRules(
      defaults: { Defaults.edit("spec", of: &$0, claimDefaults) },
      clusterAdmission: {
        adminAccess(in: $0["spec"]?["spec"], of: $0, .resourceClaimTemplate, $1)
      },
      content: { $0.validateResourceClaimTemplate($1) },
      update: { $0.validateImmutableValue("spec", of: $1, replacing: $2) }),
  ]

  private static let adminLabel = "resource.kubernetes.io/admin-access"

  /// Sets the defaults of `spec`. Returns whether any was missing.
  private static func claimDefaults(_ holder: inout JSONObject) -> Bool {
    func fill(_ request: inout JSONObject) {
      requestDefaults.apply(to: &request)
      if request["allocationMode"] == "ExactCount", request["count"]?.int64 ?? 0 == 0 {
        request["count"] = 1
      }
    }
    var claim = ResourceV1.ResourceClaim(holder)
    var requests = claim.spec.devices.requests
    for index in requests.indices {
      if var exact = requests[index].exactly {
        fill(&exact.json)
        requests[index].exactly = exact
      }
      var options = requests[index].firstAvailable
      for option in options.indices { fill(&options[option].json) }
      requests[index].firstAvailable = options
    }
    guard requests != claim.spec.devices.requests else { return false }
    claim.spec.devices.requests = requests
    holder = claim.json
    return true
  }

  private static let requestDefaults = DefaultsTree(
    """
    allocationMode = "ExactCount"
    tolerations[].operator = "Equal"
    """)

  /// Sets `timeAdded` on the taints of a new slice to its creation time.
  private static func setTaintTimes(_ object: inout JSONObject) {
    var slice = ResourceV1.ResourceSlice(object)
    let (now, devices) = (slice.metadata.creationTimestamp, slice.spec.devices)
    guard devices.contains(where: { !$0.taints.isEmpty }) else { return }
    slice.spec.devices = devices.map { device in
      var dated = device
      dated.taints = device.taints.map { taint in
        var dated = taint
        dated.timeAdded = taint.timeAdded ?? now
        return dated
      }
      return dated
    }
    object = slice.json
  }

  /// Rejects admin access to devices that other pods use, unless the namespace allows it.
  private static func adminAccess(
    in spec: JSONValue?, of object: JSONObject, _ kind: Kind, _ view: ClusterView
  ) -> Rejection? {
    let requests = ResourceV1.ResourceClaimSpec(value: spec).devices.requests
    let meta = ObjectMeta(of: object)
    guard let index = requests.firstIndex(where: { $0.exactly?.adminAccess == true }),
      view[ObjectKey(.namespace, name: meta.namespace)]?.meta.labels[adminLabel] != "true"
    else { return nil }
    let error = FieldError(
      path: "spec.devices.requests[\(index)].adminAccess", type: .forbidden, value: nil,
      detail: "admin access requires the label \(adminLabel)=true on the namespace")
    return .invalid(kind, name: meta.name, [error])
  }
}
