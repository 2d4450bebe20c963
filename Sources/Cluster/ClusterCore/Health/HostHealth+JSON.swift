import Base
public import JSON

/// The format in which hosts exchange their health.
extension HostHealth: JSONRecord {
  public static var jsonDefaults: Self {
    var health = HostHealth(version: "", time: WallTime(milliseconds: 0), directory: "")
    (health.hasAddress, health.reachesStore, health.registration) = (false, false, .missing)
    return health
  }

  public static let jsonMembers: Members = [
    .required("version", \.version), .required("time", \.time), .optional("directory", \.directory),
    .optional("uptimeSeconds", \.uptimeSeconds) { $0.map(nonNegative) },
    .optional("hasAddress", \.hasAddress),
    .optional("hungSupervisorPID", \.hungSupervisorPID) { $0.flatMap { $0 > 0 ? $0 : nil } },
    .optional("holdsAPIAddress", \.holdsAPIAddress), .optional("reachesStore", \.reachesStore),
    .optional("registration", \.registration),
    .optional("unreadableKeys", \.unreadableKeys, check: nonNegative),
    .optional("isHistoryFailing", \.isHistoryFailing), .optional("encryptsStore", \.encryptsStore),
    .optional("otherCluster", \.otherCluster), .optional("hasTestPods", \.hasTestPods),
    .optional("isOverloaded", \.isOverloaded), .optional("problems", \.problems),
    .optional("degradations", \.degradations), .optional("inventory", \.inventory),
    .strictList("members", \.members), .strictList("components", \.components),
    .strictList("nodes", \.nodes), .strictList("disks", \.disks),
    .strictList("certificates", \.certificates),
  ]
}

extension HostHealth.Component: JSONRecord {
  /// An unknown kind from a newer release is treated as an add-on, and an unknown state as not
  /// ready.
  public static let jsonDefaults = Self(name: "", kind: .addOn, state: .notReady)
  public static let jsonMembers: Members = [
    .required("name", \.name), .optional("kind", \.kind), .optional("state", \.state),
    .optional("detail", \.detail), .strictList("problems", \.problems).ignoringErrors,
  ]
}

extension HostHealth.Disk: JSONRecord {
  public static let jsonDefaults = Self(path: "", totalBytes: 0, availableBytes: 0)
  public static let jsonMembers: Members = [
    .required("path", \.path), .required("totalBytes", \.totalBytes, check: nonNegative),
    .required("availableBytes", \.availableBytes, check: nonNegative),
    .optional("lacksInodes", \.lacksInodes), .optional("failure", \.failure),
  ]
}

extension MemberHealth: JSONRecord {
  public static var jsonDefaults: Self {
    var member = MemberHealth(name: "", host: "", url: "")
    member.isVoter = false
    return member
  }

  public static let jsonMembers: Members = [
    .required("name", \.name), .optional("host", \.host), .optional("url", \.url),
    .optional("id", \.id), .optional("failure", \.failure), .optional("servesReads", \.servesReads),
    .optional("isVoter", \.isVoter), .optional("isLeader", \.isLeader),
    .optional("revision", \.revision, check: nonNegative),
    .optional("sizeBytes", \.sizeBytes, check: nonNegative),
    .optional("quotaBytes", \.quotaBytes, check: nonNegative),
    .strictList("errors", \.errors).ignoringErrors,
  ]
}

extension NodeHealth: JSONRecord {
  public static let jsonDefaults = NodeHealth(name: "", hasHeartbeat: false)
  public static let jsonMembers: Members = [
    .required("name", \.name), .optional("hasHeartbeat", \.hasHeartbeat),
    .optional("notReady", \.notReady), .optional("isShuttingDown", \.isShuttingDown),
    .optional("containerFailure", \.containerFailure),
    .strictList("pressures", \.pressures).ignoringErrors, .optional("version", \.version),
  ]
}

extension HostHealth.ComponentProblem: JSONRepresentable {
  /// An unknown kind from a newer release is treated as `other`.
  public static func decode(_ json: JSONValue) -> Self? {
    func stringField(_ name: String) -> String { json[name]?.string ?? "" }
    let kind = OperationalProblem.Kind(rawValue: stringField("kind")) ?? .other
    let problem = OperationalProblem(
      kind, subject: stringField("subject"), stringField("message"), fix: stringField("fix"))
    return Self(problem, of: stringField("component"))
  }

  public var json: JSONValue {
    [
      "component": component.json, "kind": problem.kind.rawValue.json,
      "subject": problem.subject.json, "message": problem.message.json, "fix": problem.fix.json,
    ]
  }
}

extension HostHealth.Certificate: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> Self? {
    guard let name = json["name"]?.string else { return nil }
    let lifetime = json["issued"].flatMap(WallTime.decode).flatMap { start in
      json["expires"].flatMap(WallTime.decode).map { CertificateLifetime(start: start, end: $0) }
    }
    return Self(name: name, isCA: json["isCA"] == true, lifetime: lifetime)
  }

  public var json: JSONValue {
    [
      "name": name.json, "isCA": isCA.json, "issued": (lifetime?.start).json,
      "expires": (lifetime?.end).json,
    ]
  }
}

private func nonNegative(_ number: Int64) -> Int64 { max(0, number) }
