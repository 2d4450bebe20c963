import Base
import JSON
import Objects
import ReconcilerKit

/// Validates resource.k8s.io/v1 DeviceClass, ResourceClaim and ResourceClaimTemplate.
extension Validator {
  /// The maximum length of most lists in these kinds.
  private static let listMax = 32

  mutating func validateDeviceClass(_ object: JSONObject) {
    withObjectIfPresent("spec", of: object) { validator, spec in
      let spec = ResourceV1.DeviceClassSpec(spec)
      validator.validateDeviceSelectors(spec.selectors)
      validator.validateDeviceConfiguration(spec.config.map { .init($0.json) }, requests: [])
      if let name = spec.extendedResourceName, !ResourceNames.isValidExtended(name) {
        validator.reportInvalid(
          "extendedResourceName", name, "must be a valid extended resource name")
      }
    }
  }

  mutating func validateResourceClaimTemplate(_ object: JSONObject) {
    withObjectIfPresent("spec", of: object) { validator, spec in
      let metadata = ResourceV1.ResourceClaimTemplateSpec(spec).metadata
      validator.withFieldPath("metadata") { validator in
        validator.validateLabels("labels", metadata.labels)
        validator.validateAnnotations(metadata.annotations)
      }
      validator.validateResourceClaimSpec(of: spec)
    }
  }

  mutating func validateResourceClaimSpec(of holder: JSONObject) {
    let claim = ResourceV1.ResourceClaim(holder).spec.devices
    let requests = Self.requestNames(of: claim)
    withFieldPath("spec.devices") { validator in
      validator.validateNamedList("requests", claim.requests, atMost: Self.listMax) {
        $0.validateDeviceRequest($1)
      }
      validator.validateCount("constraints", claim.constraints.count, atMost: Self.listMax)
      validator.forEach("constraints", claim.constraints) { validator, constraint in
        validator.validateRequestReferences(constraint.requests, among: requests)
        let fields = ["matchAttribute", "distinctAttribute"]
        guard let field = validator.requireExactlyOne(of: fields, in: constraint.json) else {
          return
        }
        validator.withFieldPath(field) {
          $0.validateAttributeName(constraint.json[field]?.string ?? "", needsDomain: true)
        }
      }
      validator.validateDeviceConfiguration(claim.config, requests: requests)
    }
  }

  private static func requestNames(of claim: ResourceV1.DeviceClaim) -> Set<String> {
    Set(
      claim.requests.flatMap { request in
        [request.name] + request.firstAvailable.map { "\(request.name)/\($0.name)" }
      })
  }

  private mutating func validateDeviceRequest(_ request: ResourceV1.DeviceRequest) {
    _ = requireExactlyOne(of: ["exactly", "firstAvailable"], in: request.json)
    withObjectIfPresent("exactly", request.exactly) { $0.validateExactDeviceRequest($1) }
    validateNamedList("firstAvailable", request.firstAvailable, atMost: 8) {
      $0.validateExactDeviceRequest(.init($1.json))
    }
  }

  private mutating func validateExactDeviceRequest(_ request: ResourceV1.ExactDeviceRequest) {
    if request.deviceClassName.isEmpty { reportRequired("deviceClassName") }
    validateSubdomain("deviceClassName", request.json["deviceClassName"]?.string)
    validateDeviceSelectors(request.selectors)
    validateOneOf(["All", "ExactCount"], "allocationMode", of: request.json)
    let count = request.count
    if request.allocationMode == "All", count != 0 {
      reportInvalid("count", count, "must not be set when allocationMode is All")
    } else if count < 0 {
      reportInvalid("count", count, "must be greater than zero")
    }
    validateCount("tolerations", request.tolerations.count, atMost: 16)
    forEach("tolerations", request.tolerations) { validator, toleration in
      if toleration.json["key"] != nil { validator.validateQualifiedName("key", toleration.key) }
      validator.validateOneOf(["Equal", "Exists"], "operator", of: toleration.json)
      validator.validateOneOf(["NoExecute", "NoSchedule", "None"], "effect", of: toleration.json)
      if toleration.operator == "Exists", let value = toleration.json["value"]?.string {
        validator.reportInvalid("value", value, "must be empty for the operator Exists")
      }
    }
  }

  private mutating func validateDeviceSelectors(_ selectors: [ResourceV1.DeviceSelector]) {
    validateCount("selectors", selectors.count, atMost: Self.listMax)
    forEach("selectors", Array(selectors.enumerated())) { validator, selector in
      guard let text = selector.element.cel?.expression else {
        return validator.reportRequired("cel")
      }
      guard text.utf8.count <= 10 << 10 else {
        return validator.report(.tooLong, "cel.expression", "may not be more than 10240 bytes")
      }
      do throws(DeviceSelector.Failure) {
        if selector.offset < Self.listMax { _ = try DeviceSelector(text) }
      } catch {
        validator.reportInvalid("cel.expression", text, error.text)
      }
    }
  }

  private mutating func validateDeviceConfiguration(
    _ configs: [ResourceV1.DeviceClaimConfiguration], requests: Set<String>
  ) {
    validateCount("config", configs.count, atMost: Self.listMax)
    forEach("config", configs) { validator, config in
      validator.validateRequestReferences(config.requests, among: requests)
      guard let opaque = config.opaque else { return validator.reportRequired("opaque") }
      validator.validateDriverName("opaque.driver", opaque.driver)
      guard let parameters = opaque.parameters else {
        return validator.reportRequired("opaque.parameters")
      }
      if JSONValue.object(parameters).text().utf8.count > 10 << 10 {
        validator.report(.tooLong, "opaque.parameters", "may not be more than 10240 bytes")
      }
    }
  }

  private mutating func validateRequestReferences(_ requests: [String], among names: Set<String>) {
    var seen: Set<String> = []
    forEach("requests", requests) { validator, name in
      if !names.contains(name) { validator.reportInvalid(nil, name, Self.unknownRequest) }
      if !seen.insert(name).inserted { validator.reportDuplicate(nil, name) }
    }
  }

  private static let unknownRequest =
    "must be the name of a request or of a subrequest in the claim"

  // MARK: - Status

  mutating func validateResourceClaimStatus(_ json: JSONObject) {
    let status = ResourceV1.ResourceClaimStatus(json)
    let before = ResourceV1.ResourceClaim(old ?? JSONObject())
    validateCount("reservedFor", status.reservedFor.count, atMost: 256)
    var uids: Set<String> = []
    forEach("reservedFor", status.reservedFor) { validator, consumer in
      validator.requireStrings(["resource", "name", "uid"], of: consumer.json)
      if !uids.insert(consumer.uid).inserted { validator.reportDuplicate(nil, consumer.uid) }
    }
    if status.allocation == nil, !uids.isEmpty {
      reportForbidden("reservedFor", "may not be set while the claim is not allocated")
    } else if before.metadata.deletionTimestamp != nil,
      !uids.isSubset(of: before.status.reservedFor.map(\.uid))
    {
      reportForbidden("reservedFor", "may not get new entries while the claim is being deleted")
    }
    if before.status.allocation == nil {
      withObjectIfPresent("allocation", status.allocation) {
        $0.validateAllocation($1, of: before.spec.devices)
      }
    } else if status.allocation != nil {
      validateImmutableValue("allocation", of: json, replacing: before.status.json)
    }
    let allocated = Set(
      (status.allocation?.devices.results ?? []).map { [$0.driver, $0.pool, $0.device] })
    forEach("devices", status.devices) { validator, device in
      let id = [device.driver, device.pool, device.device]
      guard !allocated.contains(id) else { return }
      validator.reportInvalid(
        nil, id.joined(separator: "/"), "must be an allocated device of the claim")
    }
  }

  private mutating func validateAllocation(
    _ allocation: ResourceV1.AllocationResult, of claim: ResourceV1.DeviceClaim
  ) {
    let requests = Self.requestNames(of: claim)
    let privileged = Set(claim.requests.filter { $0.exactly?.adminAccess == true }.map(\.name))
    withObjectIfPresent("nodeSelector", allocation.nodeSelector) { $0.validateNodeSelector($1) }
    let results = allocation.devices.results
    withFieldPath("devices") { validator in
      validator.validateCount("results", results.count, atMost: Self.listMax)
      validator.forEach("results", results) { validator, result in
        if !requests.contains(result.request) {
          validator.reportInvalid("request", result.request, Self.unknownRequest)
        }
        validator.validateDriverName("driver", result.driver)
        validator.validatePoolName("pool", result.pool)
        validator.reportInvalid("device", result.device, NameSyntax.validateDNSLabel(result.device))
        if result.adminAccess == true, !privileged.contains(result.request) {
          validator.reportForbidden("adminAccess", "the request does not ask for admin access")
        }
      }
    }
  }

  // MARK: - Pods

  mutating func validateResourceClaims(of spec: CoreV1.PodSpec) {
    let names = Set(spec.resourceClaims.map(\.name))
    var seen: Set<String> = []
    forEach("resourceClaims", spec.resourceClaims) { validator, claim in
      let name = claim.name
      validator.requireName("name", name, NameSyntax.validateDNSLabel)
      if !seen.insert(name).inserted { validator.reportDuplicate("name", name) }
      let fields = ["resourceClaimName", "resourceClaimTemplateName"].filter {
        claim.json[$0] != nil
      }
      if fields.count != 1 {
        validator.reportInvalid(
          nil, name, "must have either `resourceClaimName` or `resourceClaimTemplateName`")
      }
      for field in fields {
        validator.validateSubdomain(field, claim.json[field]?.string ?? "")
      }
    }
    for (list, containers) in spec.containerLists.reversed() {
      forEach(list, containers) { validator, container in
        validator.withFieldPath("resources") {
          $0.validateContainerClaims(of: container.resources, among: names)
        }
      }
    }
  }

  mutating func validateExtendedResourceClaim(in status: CoreV1.PodStatus, of spec: CoreV1.PodSpec)
  {
    let containers = Dictionary(grouping: spec.initContainers + spec.containers, by: \.name)
    withObjectIfPresent("extendedResourceClaimStatus", status.extendedResourceClaimStatus) {
      validator, claim in
      validator.validateSubdomain("resourceClaimName", claim.resourceClaimName)
      if claim.requestMappings.isEmpty { validator.reportRequired("requestMappings") }
      validator.forEach("requestMappings", claim.requestMappings) { validator, mapping in
        validator.requireName("requestName", mapping.requestName, NameSyntax.validateDNSLabel)
        guard let container = containers[mapping.containerName]?.first else {
          return validator.reportInvalid(
            "containerName", mapping.containerName, "must be the name of a container of the pod")
        }
        guard container.resources.requests[mapping.resourceName] == nil else { return }
        validator.reportInvalid(
          "resourceName", mapping.resourceName, "must be a resource that the container requests")
      }
    }
  }

  private mutating func validateContainerClaims(
    of resources: CoreV1.ResourceRequirements, among names: Set<String>
  ) {
    var seen: Set<String> = []
    forEach("claims", resources.claims) { validator, claim in
      guard !claim.name.isEmpty else { return validator.reportRequired() }
      let key = claim.request.isEmpty ? claim.name : "\(claim.name)/\(claim.request)"
      if !seen.insert(key).inserted { validator.reportDuplicate(nil, key) }
      guard !names.contains(claim.name) else { return }
      validator.report(
        .notFound, value: GoStringFormatting.quoted(claim.name),
        "must be a name in the pod's resourceClaims")
    }
  }
}
