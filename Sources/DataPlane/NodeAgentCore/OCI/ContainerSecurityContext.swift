import JSON

/// A container's `securityContext`, merged with its pod's.
public struct ContainerSecurityContext: Hashable, Sendable {
  public var isPrivileged = false
  /// If nil, the image's user applies.
  var user: UInt32?
  var group: UInt32?
  /// `fsGroup` and `supplementalGroups`.
  var otherGroups: [UInt32] = []
  /// Whether the user also gets the groups that list it in the image's /etc/group.
  var mergesImageGroups = true
  var runsAsNonRoot = false
  /// The requested capabilities. The container gets only those that the host has too.
  var capabilities = Capabilities.containerDefault
  var forbidsNewPrivileges = false
  public var isRootReadOnly = false
  /// Whether the files in /proc and /sys that expose or change the host are masked or read-only.
  var masksKernelFiles = true
  public var seccomp = Profile.unconfined
  var appArmor = Profile.unconfined
  /// Whether the container requests an SELinux label that would confine it.
  var hasSELinuxOptions = false

  public enum Profile: Hashable, Sendable {
    case unconfined
    case runtimeDefault
    case localhost(String)
  }

  public init() {}

  /// Returns the kubelet's message if `runAsNonRoot` forbids an image with this user, or else nil.
  func nonRootViolation(imageUser: String) -> String? {
    guard runsAsNonRoot else { return nil }
    if let user { return user == 0 ? "container's runAsUser breaks non-root policy" : nil }
    let name = imageUser.prefix { $0 != ":" }
    guard let number = name.isEmpty ? 0 : ImageAccounts.parseID(name) else {
      return "container has runAsNonRoot and image has non-numeric user (\(name)), "
        + "cannot verify user is non-root"
    }
    return number == 0 ? "container has runAsNonRoot and image will run as root" : nil
  }
}

// MARK: - State file encoding

extension ContainerSecurityContext {
  var json: JSONValue {
    .objectOmittingNils([
      "privileged": .bool(isPrivileged), "user": user.map { .integer($0) },
      "group": group.map { .integer($0) }, "otherGroups": .array(otherGroups.map { .integer($0) }),
      "mergesImageGroups": .bool(mergesImageGroups), "refusesRoot": .bool(runsAsNonRoot),
      "capabilities": .integer(capabilities.rawValue),
      "noNewPrivileges": .bool(forbidsNewPrivileges), "readOnlyRoot": .bool(isRootReadOnly),
      "masked": .bool(masksKernelFiles), "seccomp": .string(seccomp.text),
      "appArmor": .string(appArmor.text), "seLinux": .bool(hasSELinuxOptions),
    ])
  }

  init(_ file: StateFileReader) throws(PodFileError) {
    isPrivileged = try file["privileged"].bool()
    user = try file.optionalMember("user")?.integer()
    group = try file.optionalMember("group")?.integer()
    otherGroups = try file["otherGroups"].readAccountIDs()
    mergesImageGroups = try file["mergesImageGroups"].bool()
    runsAsNonRoot = try file["refusesRoot"].bool()
    capabilities = Capabilities(rawValue: try file["capabilities"].integer())
    forbidsNewPrivileges = try file["noNewPrivileges"].bool()
    isRootReadOnly = try file["readOnlyRoot"].bool()
    masksKernelFiles = try file["masked"].bool()
    seccomp = try Profile("seccomp", in: file)
    appArmor = try Profile("appArmor", in: file)
    hasSELinuxOptions = try file["seLinux"].bool()
  }
}

extension ContainerSecurityContext.Profile {
  private static let localPrefix = "localhost/"

  fileprivate var text: String {
    switch self {
    case .unconfined: "unconfined"
    case .runtimeDefault: "runtime/default"
    case .localhost(let name): Self.localPrefix + name
    }
  }

  fileprivate init(_ name: String, in file: StateFileReader) throws(PodFileError) {
    let text = try file[name].string()
    let local = String(decoding: text.utf8.dropFirst(Self.localPrefix.count), as: UTF8.self)
    let forms: [Self] = [.unconfined, .runtimeDefault, .localhost(local)]
    guard let form = forms.first(where: { $0.text == text }) else { throw .invalid(field: name) }
    self = form
  }
}
