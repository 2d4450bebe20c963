import JSON
import Objects

/// Validates the settings that isolate a pod and its containers from the host
/// (pkg/apis/core/validation).
extension Validator {
  private static let profileTypes = ["Localhost", "RuntimeDefault", "Unconfined"]

  mutating func validateSeccompAndAppArmorProfiles(
    _ seccomp: CoreV1.SeccompProfile?, _ appArmor: CoreV1.AppArmorProfile?
  ) {
    withObjectIfPresent("seccompProfile", seccomp) { validator, profile in
      validator.validateProfileType(profile.type, "seccompProfile")
      let path = profile.localhostProfile
      if profile.type == "Localhost" {
        if let path {
          validator.validateDescendingPath("localhostProfile", path)
        } else {
          validator.reportRequired("localhostProfile", "must be set when seccomp type is Localhost")
        }
      } else if let path {
        validator.reportInvalid(
          "localhostProfile", path, "can only be set when seccomp type is Localhost")
      }
    }
    withObjectIfPresent("appArmorProfile", appArmor) { validator, profile in
      validator.validateProfileType(profile.type, "appArmorProfile")
      let name = profile.localhostProfile
      switch profile.type {
      case "Localhost":
        let trimmed = (name ?? "").trimmingSpaces
        if trimmed.isEmpty {
          validator.reportRequired(
            "localhostProfile", "must be set when AppArmor type is Localhost")
        } else if let name, trimmed != name {
          validator.reportInvalid("localhostProfile", name, "must not be padded with whitespace")
        }
      case "RuntimeDefault", "Unconfined":
        if let name {
          validator.reportInvalid(
            "localhostProfile", name, "can only be set when AppArmor type is Localhost")
        }
      default: break
      }
    }
  }

  private mutating func validateProfileType(_ type: String, _ field: String) {
    if type.isEmpty {
      reportRequired("type", "type is required when \(field) is set")
    } else {
      validateOneOf(Self.profileTypes, "type", type)
    }
  }

  /// Validates the security context fields that only pods have.
  mutating func validatePodOnlySecurity(_ context: CoreV1.PodSecurityContext) {
    validateOneOf(["Always", "OnRootMismatch"], "fsGroupChangePolicy", context.fsGroupChangePolicy)
    validateOneOf(
      ["Merge", "Strict"], "supplementalGroupsPolicy", context.supplementalGroupsPolicy)
    validateOneOf(["Recursive"], "seLinuxChangePolicy", context.seLinuxChangePolicy)
    var names: Set<String> = []
    forEach("sysctls", context.sysctls) { validator, sysctl in
      let name = sysctl.name
      if name.isEmpty {
        validator.reportRequired("name")
      } else if !SysctlSyntax.isName(name) {
        validator.reportInvalid(
          "name", name,
          "must have at most \(SysctlSyntax.bytesMax) characters and match regex "
            + SysctlSyntax.pattern)
      } else if !names.insert(name).inserted {
        validator.reportDuplicate("name", name)
      }
    }
  }

  mutating func validateHostNamespaces(of spec: CoreV1.PodSpec) {
    guard spec.shareProcessNamespace == true, spec.hostPID else { return }
    // Kubernetes' internal type has this field in the security context.
    report(
      .invalid, "securityContext.shareProcessNamespace", value: "true",
      "ShareProcessNamespace and HostPID cannot both be enabled")
  }

  /// Validates the settings that require a user namespace, and those that cannot be used with one.
  mutating func validateHostUsers(of spec: CoreV1.PodSpec) {
    let hasUserNamespace = spec.hostUsers == false
    let ephemeral = spec.ephemeralContainers.map { CoreV1.Container($0.json) }
    for (list, containers) in spec.containerLists + [("ephemeralContainers", ephemeral)] {
      forEach(list, containers) { validator, container in
        if hasUserNamespace, !container.volumeDevices.isEmpty {
          validator.reportForbidden("volumeDevices", "when hostUsers is false")
        }
        if !hasUserNamespace, container.securityContext?.procMount == "Unmasked" {
          validator.reportInvalid(
            "securityContext.procMount", "Unmasked", "needs `hostUsers: false`")
        }
      }
    }
    guard hasUserNamespace else { return }
    for field in ["hostNetwork", "hostPID", "hostIPC"] where spec.json[field]?.bool == true {
      reportForbidden(field, "when hostUsers is false")
    }
  }

  private static let notForWindows = "cannot be set for a windows pod"
  private static let linuxPodSecurity = [
    "appArmorProfile", "seLinuxOptions", "seccompProfile", "fsGroup", "fsGroupChangePolicy",
    "sysctls", "runAsUser", "runAsGroup", "supplementalGroups", "supplementalGroupsPolicy",
    "seLinuxChangePolicy",
  ]
  private static let linuxContainerSecurity = [
    "appArmorProfile", "seLinuxOptions", "seccompProfile", "capabilities",
    "readOnlyRootFilesystem", "privileged", "allowPrivilegeEscalation", "procMount", "runAsUser",
    "runAsGroup",
  ]

  /// Rejects Linux-only settings in a Windows pod (validateWindows).
  private mutating func validateWindowsPod(_ spec: CoreV1.PodSpec) {
    // For these two fields, Kubernetes distinguishes false from unset.
    for field in ["hostUsers", "shareProcessNamespace"] where spec.json[field]?.bool != nil {
      reportForbidden(field, Self.notForWindows)
    }
    for field in ["hostPID", "hostIPC"] where spec.json[field]?.bool == true {
      reportForbidden(field, Self.notForWindows)
    }
    for field in Self.linuxPodSecurity where spec.securityContext?.json[field]?.isNull == false {
      reportForbidden("securityContext.\(field)", Self.notForWindows)
    }
    for (list, containers) in spec.containerLists.reversed() {
      forEach(list, containers) { validator, container in
        let context = container.securityContext?.json
        for field in Self.linuxContainerSecurity where context?[field]?.isNull == false {
          validator.reportForbidden("securityContext.\(field)", Self.notForWindows)
        }
      }
    }
  }

  mutating func validateOperatingSystem(of spec: CoreV1.PodSpec) {
    guard let system = spec.os else { return }
    let name = system.name
    let supported = ["linux", "windows"]
    if name.isEmpty {
      reportRequired("os.name", "cannot be empty")
    } else if !supported.contains(name) {
      reportUnsupported("os", name, supported)
    } else if name == "windows" {
      validateWindowsPod(spec)
    }
  }

  /// Kubernetes reports the path of the list, not of the element.
  mutating func validateResizePolicy(of container: CoreV1.Container) {
    var names: Set<String> = []
    for (position, policy) in container.resizePolicy.enumerated() {
      let name = policy.resourceName
      if !names.insert(name).inserted { reportDuplicate("resizePolicy[\(position)]", name) }
      requireOneOf(["cpu", "memory"], "resizePolicy", name)
      requireOneOf(["NotRequired", "RestartContainer"], "resizePolicy", policy.restartPolicy)
    }
  }

  /// Rejects `RestartContainer` for a container that must not run again. `list` is the field of the
  /// pod's spec that has the container.
  mutating func validateResizeRestarts(
    of container: CoreV1.Container, in list: String, of spec: CoreV1.PodSpec
  ) {
    let restart = "RestartContainer"
    for (position, policy) in container.resizePolicy.enumerated()
    where policy.restartPolicy == restart && !isCreatedFromTemplate {
      if spec.restartPolicy == "Never" {
        reportInvalid(
          "resizePolicy", restart, "must be 'NotRequired' when pod `restartPolicy` is 'Never'")
      }
      if list == "initContainers", container.restartPolicy != "Always" {
        reportInvalid(
          "resizePolicy[\(position)].restartPolicy", restart,
          "must not be set to 'RestartContainer' for non-sidecar initContainers")
      }
    }
  }
}

/// The syntax of sysctl names: segments of lowercase letters, digits, `-` and `_`, separated by
/// dots or slashes.
enum SysctlSyntax {
  static let bytesMax = 253
  static let pattern =
    #"([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?"#

  static func isName(_ name: String) -> Bool {
    guard name.utf8.count <= bytesMax else { return false }
    let isAlphanumeric = { (byte: UInt8?) in
      byte.map { (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) } ?? false
    }
    return name.utf8.split(omittingEmptySubsequences: false) {
      $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "/")
    }.allSatisfy { segment in
      isAlphanumeric(segment.first) && isAlphanumeric(segment.last)
        && segment.allSatisfy {
          isAlphanumeric($0) || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_")
        }
    }
  }
}
