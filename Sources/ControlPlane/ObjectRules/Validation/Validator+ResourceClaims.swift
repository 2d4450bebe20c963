import Base
import JSON
import Objects
import ReconcilerKit

/// Validates resource.k8s.io/v1 DeviceClass, ResourceClaim and ResourceClaimTemplate.
extension Validator {
  /// The maximum length of most lists in these kinds.
  private static let listMax = 32

  mutating func deviceClass(_ object: JSONObject) {
    ifObject("spec", of: object) { validator, spec in
      validator.deviceSelectors(of: spec)
      validator.deviceConfiguration(of: spec, requests: [])
      if let name = spec["extendedResourceName"]?.string, ResourceNames.isNative(name) {
        validator.invalid("extendedResourceName", name, "must be an extended resource name")
      }
    }
  }

  mutating func resourceClaimTemplate(_ object: JSONObject) {
    ifObject("spec", of: object) { validator, spec in
      validator.ifObject("metadata", of: spec) { validator, metadata in
        validator.labels("labels", of: metadata)
        validator.annotations(of: metadata)
      }
      validator.claimSpec(of: spec)
    }
  }

  mutating func claimSpec(of holder: JSONObject) {
    let claim = ResourceV1.ResourceClaim(holder).spec.devices
    let requests = Self.requestNames(of: claim)
    within("spec.devices") { validator in
      validator.namedList("requests", of: claim.json, atMost: Self.listMax) { $0.deviceRequest($1) }
      validator.atMost(Self.listMax, "constraints", of: claim.json)
      validator.each("constraints", of: claim.json) { validator, constraint, _ in
        validator.requestReferences(of: constraint, among: requests)
        let fields = ["matchAttribute", "distinctAttribute"]
        guard let field = validator.exactlyOne(of: fields, in: constraint) else { return }
        validator.within(field) {
          $0.attributeName(constraint[field]?.string ?? "", needsDomain: true)
        }
      }
      validator.deviceConfiguration(of: claim.json, requests: requests)
    }
  }

  private static func requestNames(of claim: ResourceV1.DeviceClaim) -> Set<String> {
    Set(
      claim.requests.flatMap { request in
        [request.name] + request.firstAvailable.map { "\(request.name)/\($0.name)" }
      })
  }

  private mutating func deviceRequest(_ request: JSONObject) {
    _ = exactlyOne(of: ["exactly", "firstAvailable"], in: request)
    ifObject("exactly", of: request) { $0.deviceChoice($1) }
    namedList("firstAvailable", of: request, atMost: 8) { $0.deviceChoice($1) }
  }

  private mutating func deviceChoice(_ request: JSONObject) {
    if (request["deviceClassName"]?.string ?? "").isEmpty { required("deviceClassName") }
    subdomain("deviceClassName", of: request)
    deviceSelectors(of: request)
    oneOf(["All", "ExactCount"], "allocationMode", of: request)
    let count = request["count"]?.int64 ?? 0
    if request["allocationMode"] == "All", count != 0 {
      invalid("count", count, "must not be set when allocationMode is All")
    } else if count < 0 {
      invalid("count", count, "must be greater than zero")
    }
    atMost(16, "tolerations", of: request)
    each("tolerations", of: request) { validator, toleration, _ in
      if toleration["key"] != nil { validator.labelName("key", of: toleration) }
      validator.oneOf(["Equal", "Exists"], "operator", of: toleration)
      validator.oneOf(["NoExecute", "NoSchedule", "None"], "effect", of: toleration)
      if toleration["operator"] == "Exists", let value = toleration["value"]?.string {
        validator.invalid("value", value, "must be empty for the operator Exists")
      }
    }
  }

  private mutating func deviceSelectors(of parent: JSONObject) {
    atMost(Self.listMax, "selectors", of: parent)
    each("selectors", of: parent) { validator, selector, index in
      guard let cel = selector["cel"]?.object else { return validator.required("cel") }
      let text = cel["expression"]?.string ?? ""
      guard text.utf8.count <= 10 << 10 else {
        return validator.report(.tooLong, "cel.expression", "may not be more than 10240 bytes")
      }
      do throws(DeviceSelector.Failure) {
        if index < Self.listMax { _ = try DeviceSelector(text) }
      } catch {
        validator.invalid("cel.expression", text, error.text)
      }
    }
  }

  private mutating func deviceConfiguration(of parent: JSONObject, requests: Set<String>) {
    atMost(Self.listMax, "config", of: parent)
    each("config", of: parent) { validator, config, _ in
      validator.requestReferences(of: config, among: requests)
      guard let opaque = config["opaque"]?.object else { return validator.required("opaque") }
      validator.driverName("opaque.driver", opaque["driver"]?.string ?? "")
      guard let parameters = opaque["parameters"]?.object else {
        return validator.required("opaque.parameters")
      }
      if JSONValue.object(parameters).text().utf8.count > 10 << 10 {
        validator.report(.tooLong, "opaque.parameters", "may not be more than 10240 bytes")
      }
    }
  }

  private mutating func requestReferences(of parent: JSONObject, among names: Set<String>) {
    var seen: Set<String> = []
    eachString("requests", of: parent) { validator, name in
      if !names.contains(name) { validator.invalid(nil, name, Self.unknownRequest) }
      if !seen.insert(name).inserted { validator.duplicate(nil, name) }
    }
  }

  private static let unknownRequest =
    "must be the name of a request or of a subrequest in the claim"

  // MARK: - Status

  mutating func resourceClaimStatus(_ json: JSONObject) {
    let (status, before) = (
      ResourceV1.ResourceClaimStatus(json), ResourceV1.ResourceClaim(old ?? JSONObject())
    )
    atMost(256, "reservedFor", of: json)
    var uids: Set<String> = []
    each("reservedFor", of: json) { validator, consumer, _ in
      validator.requiredTexts(["resource", "name", "uid"], of: consumer)
      let uid = consumer["uid"]?.string ?? ""
      if !uids.insert(uid).inserted { validator.duplicate(nil, uid) }
    }
    if status.allocation == nil, !uids.isEmpty {
      forbidden("reservedFor", "may not be set while the claim is not allocated")
    } else if before.metadata.deletionTimestamp != nil,
      !uids.isSubset(of: before.status.reservedFor.map(\.uid))
    {
      forbidden("reservedFor", "may not get new entries while the claim is being deleted")
    }
    if before.status.allocation == nil {
      ifObject("allocation", of: json) { $0.allocation($1, of: before.spec.devices) }
    } else if status.allocation != nil {
      immutableValue("allocation", of: json, replacing: before.status.json)
    }
    let allocated = Set(
      (status.allocation?.devices.results ?? []).map { [$0.driver, $0.pool, $0.device] })
    each("devices", of: json) { validator, device, _ in
      let id = ["driver", "pool", "device"].map { device[$0]?.string ?? "" }
      guard !allocated.contains(id) else { return }
      validator.invalid(nil, id.joined(separator: "/"), "must be an allocated device of the claim")
    }
  }

  private mutating func allocation(_ allocation: JSONObject, of claim: ResourceV1.DeviceClaim) {
    let requests = Self.requestNames(of: claim)
    let privileged = Set(claim.requests.filter { $0.exactly?.adminAccess == true }.map(\.name))
    ifObject("nodeSelector", of: allocation) { $0.nodeSelector($1) }
    ifObject("devices", of: allocation) { validator, devices in
      validator.atMost(Self.listMax, "results", of: devices)
      validator.each("results", of: devices) { validator, json, _ in
        let result = ResourceV1.DeviceRequestAllocationResult(json)
        if !requests.contains(result.request) {
          validator.invalid("request", result.request, Self.unknownRequest)
        }
        validator.driverName("driver", result.driver)
        validator.poolName("pool", result.pool)
        validator.invalid("device", result.device, NameSyntax.validateLabel(result.device))
        if result.adminAccess == true, !privileged.contains(result.request) {
          validator.forbidden("adminAccess", "the request does not ask for admin access")
        }
      }
    }
  }

  // MARK: - Pods

  mutating func resourceClaims(of spec: JSONObject) {
    let names = Set(CoreV1.PodSpec(spec).resourceClaims.map(\.name))
    var seen: Set<String> = []
    each("resourceClaims", of: spec) { validator, claim, _ in
      let name = claim["name"]?.string ?? ""
      validator.requiredLabel(name)
      if !seen.insert(name).inserted { validator.duplicate("name", name) }
      let fields = ["resourceClaimName", "resourceClaimTemplateName"].filter { claim[$0] != nil }
      if fields.count != 1 {
        validator.invalid(
          nil, name, "must have either `resourceClaimName` or `resourceClaimTemplateName`")
      }
      for field in fields {
        let target = claim[field]?.string ?? ""
        validator.invalid(field, target, NameSyntax.validateSubdomain(target))
      }
    }
    for list in ["initContainers", "containers"] {
      each(list, of: spec) { validator, container, _ in
        validator.ifObject("resources", of: container) { $0.containerClaims(of: $1, among: names) }
      }
    }
  }

  private mutating func containerClaims(of resources: JSONObject, among names: Set<String>) {
    var seen: Set<String> = []
    each("claims", of: resources) { validator, json, _ in
      let claim = CoreV1.ResourceClaim(json)
      guard !claim.name.isEmpty else { return validator.required() }
      let key = claim.request.isEmpty ? claim.name : "\(claim.name)/\(claim.request)"
      if !seen.insert(key).inserted { validator.duplicate(nil, key) }
      guard !names.contains(claim.name) else { return }
      validator.report(
        .notFound, value: GoText.quoted(claim.name), "must be a name in the pod's resourceClaims")
    }
  }
}
