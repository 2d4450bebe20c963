import JSON
import Objects

extension ContainerSecurityContext {
  /// The fields of both security contexts; the container's value takes precedence. `windowsOptions`
  /// has no effect on Linux by definition.
  private static let sharedFields: Set<String> = [
    "appArmorProfile", "runAsGroup", "runAsNonRoot", "runAsUser", "seLinuxOptions",
    "seccompProfile", "windowsOptions",
  ]
  private static let containerFields = sharedFields.union([
    "allowPrivilegeEscalation", "capabilities", "privileged", "procMount",
    "readOnlyRootFilesystem",
  ])
  /// The known fields of the pod's security context. The sandbox handles `sysctls`, and the two
  /// change policies apply to volumes.
  private static let podFields = sharedFields.union([
    "fsGroup", "fsGroupChangePolicy", "seLinuxChangePolicy", "supplementalGroups",
    "supplementalGroupsPolicy", "sysctls",
  ])

  /// Reads core/v1 SecurityContext and PodSecurityContext, and rejects unknown fields.
  init(_ container: PodReader, pod spec: PodReader) throws(PodError) {
    let (own, pod) = (container["securityContext"], spec["securityContext"])
    let unknown =
      pod.unknownFieldPaths(excluding: Self.podFields)
      + own.unknownFieldPaths(excluding: Self.containerFields)
    guard unknown.isEmpty else { throw .unsupported(fields: unknown) }
    func effectiveField(_ name: String) -> PodReader { own[name].ifPresent ?? pod[name] }

    user = try effectiveField("runAsUser").readUserOrGroupID()
    group = try effectiveField("runAsGroup").readUserOrGroupID()
    for reader in try [pod["fsGroup"]] + pod["supplementalGroups"].list() {
      if let id = try reader.readUserOrGroupID() { otherGroups.append(id) }
    }
    mergesImageGroups = try pod.hasDefaultValue("supplementalGroupsPolicy", "Merge", over: "Strict")
    runsAsNonRoot = try effectiveField("runAsNonRoot").ifPresent?.bool() ?? false
    forbidsNewPrivileges = try own["allowPrivilegeEscalation"].ifPresent?.bool() == false
    isRootReadOnly = try own["readOnlyRootFilesystem"].ifPresent?.bool() ?? false
    isPrivileged = try own["privileged"].ifPresent?.bool() ?? false
    if isPrivileged {
      // Privileged mode overrides the following settings, except for a named AppArmor profile.
      if case .localhost(let name) = try effectiveField("appArmorProfile").readSecurityProfile() {
        appArmor = .localhost(name)
      }
      capabilities = .all
      masksKernelFiles = false
      return
    }
    capabilities = try own["capabilities"].readCapabilities()
    masksKernelFiles = try own.hasDefaultValue("procMount", "Default", over: "Unmasked")
    seccomp =
      try effectiveField("seccompProfile").ifPresent?.readSecurityProfile() ?? .runtimeDefault
    appArmor = try effectiveField("appArmorProfile").readSecurityProfile()
    // The types `spc_t` and `unconfined_t` request an unconfined container, which needs no label.
    let seLinux = CoreV1.SELinuxOptions(effectiveField("seLinuxOptions"))
    hasSELinuxOptions = !seLinux.isEmpty && !["spc_t", "unconfined_t"].contains(seLinux.type)
  }

  /// Resolves the AppArmor profile to a name. Throws if the host cannot enforce it, because a
  /// failed start would look like a crash.
  mutating func resolveAppArmor(
    of container: CoreV1.Container, in pod: CoreV1.Pod, on modules: SecurityModules
  ) throws(PodError) {
    // Admission copies the annotation to the field, but not for static pods, and a stored pod may
    // lack the copy.
    let annotated = AppArmorAnnotation.profile(
      of: container.value, in: pod.metadata.annotations.value)
    if appArmor == .unconfined,
      !isPrivileged || CoreV1.AppArmorProfile(value: annotated).type == "Localhost"
    {
      appArmor = try PodReader(annotated, path: "metadata.annotations").readSecurityProfile()
    }
    let field =
      container.securityContext?.appArmorProfile ?? pod.spec.securityContext?.appArmorProfile
    let isSpecified = field != nil || annotated != nil
    // Image builds need mounts, which the default profile denies. They run in a user namespace.
    let isExempt = isPrivileged || seccomp == .localhost(SeccompProfile.buildsName)
    if !isSpecified, !isExempt, modules.hasDefaultProfile { appArmor = .runtimeDefault }
    do throws(HostOperationError) {
      if let name = try modules.resolveAppArmorProfile(for: self) { appArmor = .localhost(name) }
    } catch {
      throw .unavailable(error.message)
    }
  }
}

extension PodReader {
  fileprivate func readUserOrGroupID() throws(PodError) -> UInt32? {
    if value.isNull { return nil }
    guard let number = value.int64, (0...Int64(Int32.max)).contains(number) else {
      throw .invalid(field: path, expected: "0...\(Int32.max)")
    }
    return UInt32(number)
  }

  /// Whether a field with two allowed values has the default one, or is absent.
  fileprivate func hasDefaultValue(
    _ name: String, _ defaultValue: String, over other: String
  ) throws(PodError) -> Bool {
    let choice = try self[name].optionalText() ?? defaultValue
    guard choice == defaultValue || choice == other else {
      throw self[name].expectationError("\(defaultValue) or \(other)")
    }
    return choice == defaultValue
  }

  /// As in containerd, `ALL` is applied before individual names, and `drop` after `add`.
  fileprivate func readCapabilities() throws(PodError) -> Capabilities {
    let (added, dropped) = (try readCapabilityList("add"), try readCapabilityList("drop"))
    let start: Capabilities = dropped.hasAll ? [] : added.hasAll ? .all : .containerDefault
    return start.union(added.named).subtracting(dropped.named)
  }

  private func readCapabilityList(
    _ list: String
  ) throws(PodError) -> (hasAll: Bool, named: Capabilities) {
    var found = (hasAll: false, named: Capabilities())
    for (index, name) in try self[list].textList().enumerated() {
      if name.uppercased() == "ALL" || (list == "drop" && name.uppercased() == "CAP_ALL") {
        found.hasAll = true
      } else if let capability = Capabilities(name: name) {
        found.named.insert(capability)
      } else {
        throw .invalid(
          field: "\(path).\(list)[\(index)]",
          expected: "ALL or a capability such as NET_ADMIN, not \"\(name)\"")
      }
    }
    return found
  }

  fileprivate func readSecurityProfile() throws(PodError) -> ContainerSecurityContext.Profile {
    if value.isNull { return .unconfined }
    switch try self["type"].requiredText() {
    case "Unconfined": return .unconfined
    case "RuntimeDefault": return .runtimeDefault
    case "Localhost":
      let name = try self["localhostProfile"].requiredText()
      let parts = name.utf8.split(separator: UInt8(ascii: "/"))
      guard !parts.contains(where: { $0.elementsEqual("..".utf8) }) else {
        throw self["localhostProfile"].expectationError("a name without '..'")
      }
      return .localhost(name)
    default:
      throw self["type"].expectationError("RuntimeDefault, Localhost or Unconfined")
    }
  }
}
