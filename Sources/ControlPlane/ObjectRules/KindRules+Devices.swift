import JSON
import Objects
import ReconcilerKit

extension KindRules {
  static let devices: [Kind: KindRules] = [
    .deviceClass: KindRules(countsGenerations: true, content: { $0.validateDeviceClass($1) }),
    .resourceSlice: KindRules(
      countsGenerations: true, completion: setTaintTimes, content: { $0.validateResourceSlice($1) },
      update: { $0.validateResourceSliceUpdate($1, replacing: $2) }),
    .resourceClaim: KindRules(
      defaults: { _ = defaultResourceClaim(&$0) },
      clusterAdmission: {
        checkAdminAccess(in: ResourceV1.ResourceClaim($0).spec, of: $0, .resourceClaim, $1)
      }, newStatus: { $0["status"] = [:] }, content: { $0.validateResourceClaimSpec(of: $1) },
      update: { $0.validateImmutableValue("spec", of: $1, replacing: $2) },
      status: { $0.validateResourceClaimStatus($1) }),
    .resourceClaimTemplate: KindRules(
      defaults: { Defaults.editMember("spec", of: &$0, defaultResourceClaim) },
      clusterAdmission: {
        checkAdminAccess(
          in: ResourceV1.ResourceClaimTemplate($0).spec.spec, of: $0, .resourceClaimTemplate, $1)
      }, content: { $0.validateResourceClaimTemplate($1) },
      update: { $0.validateImmutableValue("spec", of: $1, replacing: $2) }),
  ]

  private static let adminLabel = "resource.kubernetes.io/admin-access"

  /// Returns whether any default was missing.
  private static func defaultResourceClaim(_ holder: inout JSONObject) -> Bool {
    func fill(_ request: inout ResourceV1.DeviceSubRequest) {
      requestDefaults.apply(to: &request.json)
      if request.allocationMode == "ExactCount", request.count == 0 { request.count = 1 }
    }
    let before = holder
    holder[as: ResourceV1.ResourceClaim.self].editEach(of: \.spec.devices.requests) { request in
      if var exact = request.exactly {
        fill(&exact.json[as: ResourceV1.DeviceSubRequest.self])
        request.exactly = exact
      }
      request.editEach(of: \.firstAvailable, fill)
    }
    return holder != before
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
  private static func checkAdminAccess(
    in spec: ResourceV1.ResourceClaimSpec, of object: JSONObject, _ kind: Kind, _ view: ClusterView
  ) -> WriteRejection? {
    let requests = spec.devices.requests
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
