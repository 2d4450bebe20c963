import JSON
import Objects

/// Validates core/v1 ResourceRequirements (ValidateContainerResourceRequirements).
extension Validator {
  mutating func validateResources(_ resources: CoreV1.ResourceRequirements) {
    let limits = resources.limits
    let requests = resources.requests
    guard !limits.isEmpty || !requests.isEmpty else { return }
    for (field, amounts) in [("limits", limits), ("requests", requests)] {
      withFieldPath(field) { validator in
        for member in amounts.json.members {
          validator.withFieldPath(key: member.name) { validator in
            validator.validateContainerResource(member.name)
            validator.validateResourceQuantity(member.value, of: member.name)
          }
        }
      }
    }
    for member in requests.json.members {
      guard let request = Quantity(json: member.value) else { continue }
      let mayOvercommit = ResourceNames.mayOvercommit(member.name)
      guard let limit = limits[member.name] else {
        if !mayOvercommit {
          reportRequired("limits", "Limit must be set for non overcommitable resources")
        }
        continue
      }
      if request != limit, !mayOvercommit {
        reportInvalid(
          "requests", request.description, "must be equal to \(member.name) limit of \(limit)")
      } else if request > limit {
        reportInvalid(
          "requests", request.description,
          "must be less than or equal to \(member.name) limit of \(limit)")
      }
    }
    let names = (limits.json.members + requests.json.members).map(\.name)
    if names.contains(where: ResourceNames.isHugePages),
      !names.contains("cpu"), !names.contains("memory")
    {
      reportForbidden(nil, "HugePages require cpu or memory")
    }
  }

  /// Validates pod-level `resources`, which must cover those of the containers
  /// (validatePodResources).
  mutating func validatePodResources(
    _ podLevel: CoreV1.ResourceRequirements, of spec: CoreV1.PodSpec
  ) {
    if !podLevel.claims.isEmpty {
      reportForbidden("claims", "claims may not be set for Resources at pod-level")
    }
    validateResources(podLevel)
    for field in ["limits", "requests"] {
      for name in ResourceSums(podLevel.json[field]).names
      where !PodResourceTotals.podLevel.contains(name) {
        reportUnsupported("\(field)[\(name)]", name, ["cpu", "memory"])
      }
    }
    let (requests, limits) = (ResourceSums(podLevel.requests), ResourceSums(podLevel.limits))
    let sums = PodResourceTotals.sumOfContainers("requests", spec.value)
    for name in requests.names {
      guard let request = requests[name], let sum = sums[name], sum > request else { continue }
      reportInvalid(
        "requests[\(name)]", request.description,
        "must be greater than or equal to aggregate container requests of \(sum)")
    }
    for (index, container) in spec.containers.enumerated() {
      let containerLimits = ResourceSums(container.resources.limits.value)
      for name in containerLimits.names {
        guard let limit = limits[name], let amount = containerLimits[name], amount > limit else {
          continue
        }
        reportInvalid(
          "containers[\(index)][\(name)].limits", amount.description,
          "must be less than or equal to pod limits of \(limit)")
      }
    }
  }

  mutating func validateOverhead(_ field: String, of parent: JSONObject) {
    validateQuantities(field, of: parent)
    for member in parent[field]?.object?.members ?? [] {
      withFieldPath("\(field)[\(member.name.truncated())]") {
        $0.validateContainerResource(member.name)
      }
    }
  }

  mutating func validateContainerResource(_ name: String) {
    validateResourceName(name, for: "containers", ResourceNames.isStandardForContainers)
  }
}
