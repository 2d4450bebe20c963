import JSON
import Objects

/// The restricted level, which also requires a pod to drop the privileges that it does not need.
extension PodSecurityChecks {
  var restricted: [Violation?] {
    // Windows pods cannot have Linux settings, and are exempt from them since 1.25.
    let isLinux = spec.os?.name != "windows" || !standard.isAtLeastMinorVersion(25)
    return [
      isLinux && standard.isAtLeastMinorVersion(8) ? privilegeEscalation : nil,
      isLinux && standard.isAtLeastMinorVersion(22) ? undroppedCapabilities : nil, volumeTypes,
      isRelaxedForUserNamespace ? nil : nonRoot,
      standard.isAtLeastMinorVersion(23) && !isRelaxedForUserNamespace ? rootUser : nil,
      isLinux && standard.isAtLeastMinorVersion(19) ? seccomp ?? missingSeccomp : nil,
    ]
  }

  private var privilegeEscalation: Violation? {
    describeContainers { $0.securityContext?.allowPrivilegeEscalation != false }.map {
      Violation(
        "allowPrivilegeEscalation != false",
        "\($0) must set securityContext.allowPrivilegeEscalation=false")
    }
  }

  private var undroppedCapabilities: Violation? {
    let notDropping = describeContainers {
      $0.securityContext?.capabilities?.drop.contains("ALL") != true
    }
    let details = [
      notDropping.map { "\($0) must set securityContext.capabilities.drop=[\"ALL\"]" },
      describeAddedCapabilities(beyond: ["NET_BIND_SERVICE"]),
    ].compactMap(\.self)
    guard !details.isEmpty else { return nil }
    return Violation("unrestricted capabilities", details.joined(separator: "; "))
  }

  private static let allowedVolumeTypes = [
    "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim",
    "projected", "secret",
  ]

  private var volumeTypes: Violation? {
    let volumes = spec.volumes.filter { volume in
      !Self.allowedVolumeTypes.contains { volume.json[$0] != nil }
    }
    let types = Self.sortedDistinctStrings(
      volumes.map { $0.json.members.first { $0.name != "name" }?.name ?? "unknown" })
    return Self.describeNamedItems("volume", volumes.map(\.name)).map {
      Violation(
        "restricted volume types",
        "\($0) \(volumes.count == 1 ? "uses" : "use") "
          + "\(Self.pluralize("restricted volume type", types.count)) \(Self.quotedList(types))")
    }
  }

  private var nonRoot: Violation? {
    let reason = "runAsNonRoot != true"
    let explicit = findForbiddenSettings(of: \.runAsNonRoot) { $0 == false }.names
    return forbiddenSettingViolation(explicit, "securityContext.runAsNonRoot=false", reason: reason)
      ?? missingSettingViolation(
        \.runAsNonRoot, "securityContext.runAsNonRoot=true", reason: reason)
  }

  private var rootUser: Violation? {
    forbiddenSettingViolation(
      findForbiddenSettings(of: \.runAsUser) { $0 == 0 }.names, "runAsUser=0", reason: "runAsUser=0"
    )
  }

  private var missingSeccomp: Violation? {
    missingSettingViolation(
      \.seccompProfile?.type,
      "securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\"",
      reason: "seccompProfile")
  }

  /// Returns a violation if a setting is missing. A container without it inherits the pod's.
  private func missingSettingViolation<Value>(
    _ field: (CoreV1.SecurityContext) -> Value?, _ setting: String, reason: String
  ) -> Violation? {
    guard field(podContext) == nil else { return nil }
    return describeContainers { $0.securityContext.flatMap(field) == nil }.map {
      Violation(reason, "pod or \($0) must set \(setting)")
    }
  }
}
