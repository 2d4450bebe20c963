import JSON
import Objects

/// Validates the settings that isolate a pod and its containers from the host
/// (pkg/apis/core/validation).
extension Validator {
  private static let profileTypes = ["Localhost", "RuntimeDefault", "Unconfined"]

  mutating func profiles(of context: JSONObject) {
    ifObject("seccompProfile", of: context) { validator, profile in
      validator.profileType(profile, "seccompProfile")
      let path = profile["localhostProfile"]?.string
      if profile["type"]?.string == "Localhost" {
        if let path {
          validator.descendingPath("localhostProfile", path)
        } else {
          validator.required("localhostProfile", "must be set when seccomp type is Localhost")
        }
      } else if let path {
        validator.invalid(
          "localhostProfile", path, "can only be set when seccomp type is Localhost")
      }
    }
    ifObject("appArmorProfile", of: context) { validator, profile in
      validator.profileType(profile, "appArmorProfile")
      let name = profile["localhostProfile"]?.string
      switch profile["type"]?.string ?? "" {
      case "Localhost":
        let trimmed = (name ?? "").trimmingSpaces
        if trimmed.isEmpty {
          validator.required("localhostProfile", "must be set when AppArmor type is Localhost")
        } else if let name, trimmed != name {
          validator.invalid("localhostProfile", name, "must not be padded with whitespace")
        }
      case "RuntimeDefault", "Unconfined":
        if let name {
          validator.invalid(
            "localhostProfile", name, "can only be set when AppArmor type is Localhost")
        }
      default: break
      }
    }
  }

  private mutating func profileType(_ profile: JSONObject, _ field: String) {
    if (profile["type"]?.string ?? "").isEmpty {
      required("type", "type is required when \(field) is set")
    } else {
      oneOf(Self.profileTypes, "type", of: profile)
    }
  }

  /// Validates the security context fields that only pods have.
  mutating func podOnlySecurity(_ context: JSONObject) {
    oneOf(["Always", "OnRootMismatch"], "fsGroupChangePolicy", of: context)
    oneOf(["Merge", "Strict"], "supplementalGroupsPolicy", of: context)
    oneOf(["Recursive"], "seLinuxChangePolicy", of: context)
    var names: Set<String> = []
    each("sysctls", of: context) { validator, sysctl, _ in
      let name = sysctl["name"]?.string ?? ""
      if name.isEmpty {
        validator.required("name")
      } else if !SysctlSyntax.isName(name) {
        validator.invalid(
          "name", name,
          "must have at most \(SysctlSyntax.bytesMax) characters and match regex "
            + SysctlSyntax.pattern)
      } else if !names.insert(name).inserted {
        validator.duplicate("name", name)
      }
    }
  }

  mutating func hostNamespaces(of spec: JSONObject) {
    guard spec["shareProcessNamespace"]?.bool == true, spec["hostPID"]?.bool == true else { return }
    // Kubernetes' internal type has this field in the security context.
    report(
      .invalid, "securityContext.shareProcessNamespace", value: "true",
      "ShareProcessNamespace and HostPID cannot both be enabled")
  }

  /// Checks the settings that need a user namespace, and those that exclude one.
  mutating func hostUsers(of spec: JSONObject) {
    guard spec["hostUsers"]?.bool == false else {
      for list in ["containers", "initContainers", "ephemeralContainers"] {
        each(list, of: spec) { validator, container, _ in
          guard container["securityContext"]?["procMount"] == "Unmasked" else { return }
          validator.invalid("securityContext.procMount", "Unmasked", "needs `hostUsers: false`")
        }
      }
      return
    }
    for field in ["hostNetwork", "hostPID", "hostIPC"] where spec[field]?.bool == true {
      forbidden(field, "when hostUsers is false")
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
  private mutating func windows(_ spec: JSONObject) {
    // For these two fields, Kubernetes distinguishes false from unset.
    for field in ["hostUsers", "shareProcessNamespace"] where spec[field]?.bool != nil {
      forbidden(field, Self.notForWindows)
    }
    for field in ["hostPID", "hostIPC"] where spec[field]?.bool == true {
      forbidden(field, Self.notForWindows)
    }
    for field in Self.linuxPodSecurity where spec["securityContext"]?[field]?.isNull == false {
      forbidden("securityContext.\(field)", Self.notForWindows)
    }
    for list in ["initContainers", "containers"] {
      each(list, of: spec) { validator, container, _ in
        let context = container["securityContext"]
        for field in Self.linuxContainerSecurity where context?[field]?.isNull == false {
          validator.forbidden("securityContext.\(field)", Self.notForWindows)
        }
      }
    }
  }

  mutating func operatingSystem(of spec: JSONObject) {
    guard let system = spec["os"]?.object else { return }
    let name = system["name"]?.string ?? ""
    let supported = ["linux", "windows"]
    if name.isEmpty {
      required("os.name", "cannot be empty")
    } else if !supported.contains(name) {
      unsupported("os", name, supported)
    } else if name == "windows" {
      windows(spec)
    }
  }

  /// Validates `resizePolicy`. Kubernetes reports the path of the list, not of the element.
  mutating func resizePolicy(of container: JSONObject) {
    var names: Set<String> = []
    for (position, policy) in (container["resizePolicy"]?.array ?? []).enumerated() {
      let name = policy["resourceName"]?.string ?? ""
      if !names.insert(name).inserted { duplicate("resizePolicy[\(position)]", name) }
      requiredValue(name, ["cpu", "memory"], "resizePolicy")
      requiredValue(
        policy["restartPolicy"]?.string ?? "", ["NotRequired", "RestartContainer"], "resizePolicy")
    }
  }

  private mutating func requiredValue(_ text: String, _ supported: [String], _ field: String) {
    if text.isEmpty {
      required(field)
    } else if !supported.contains(text) {
      unsupported(field, text, supported)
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
