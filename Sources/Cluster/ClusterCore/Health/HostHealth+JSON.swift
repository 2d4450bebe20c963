import Base
public import JSON

/// The format in which hosts exchange their health. Unknown fields are ignored, so that hosts of
/// different releases can read each other's reports.
extension HostHealth {
  /// Fails if a required field is missing, or if a list has an invalid element.
  public init?(_ json: JSONValue) {
    guard let version = json["version"]?.string, let time = json["time"]?.time,
      let members = json["members"]?.list(MemberHealth.init),
      let components = json["components"]?.list(Component.init),
      let nodes = json["nodes"]?.list(NodeHealth.init), let disks = json["disks"]?.list(Disk.init),
      let certificates = json["certificates"]?.list(Certificate.init)
    else { return nil }
    self.init(version: version, time: time, directory: json["directory"]?.string ?? "")
    (self.members, self.components, self.nodes) = (members, components, nodes)
    (self.disks, self.certificates) = (disks, certificates)
    uptimeSeconds = json["uptimeSeconds"]?.amount
    hungSupervisorPID = json["hungSupervisorPID"]?.int64.flatMap { $0 > 0 ? $0 : nil }
    hasAddress = json["hasAddress"] == true
    holdsAPIAddress = json["holdsAPIAddress"] == true
    reachesStore = json["reachesStore"] == true
    registration = json["registration"]?.string.flatMap(Registration.init) ?? .missing
    otherCluster = json["otherCluster"]?.string.flatMap { IPv4Address($0) }
    encryptsStore = json["encryptsStore"] == true
    unreadableKeys = json["unreadableKeys"]?.amount ?? 0
    isHistoryFailing = json["isHistoryFailing"] == true
    hasTestPods = json["hasTestPods"] == true
    isOverloaded = json["isOverloaded"] == true
    problems = (json["problems"]?.array ?? []).map(ComponentProblem.init)
  }

  public var json: JSONValue {
    [
      "version": .string(version), "time": .string(time.rfc3339), "directory": .string(directory),
      "uptimeSeconds": .integer(uptimeSeconds), "hasAddress": .bool(hasAddress),
      "hungSupervisorPID": .integer(hungSupervisorPID),
      "holdsAPIAddress": .bool(holdsAPIAddress), "reachesStore": .bool(reachesStore),
      "registration": .string(registration.rawValue), "unreadableKeys": .integer(unreadableKeys),
      "isHistoryFailing": .bool(isHistoryFailing), "encryptsStore": .bool(encryptsStore),
      "otherCluster": .optional(otherCluster?.description), "hasTestPods": .bool(hasTestPods),
      "isOverloaded": .bool(isOverloaded), "problems": .array(problems.map(\.json)),
      "members": .array(members.map(\.json)), "components": .array(components.map(\.json)),
      "nodes": .array(nodes.map(\.json)), "disks": .array(disks.map(\.json)),
      "certificates": .array(certificates.map(\.json)),
    ]
  }
}

extension HostHealth.Component {
  /// A kind or state of a later release counts as an add-on, or as not ready.
  fileprivate init?(_ json: JSONValue) {
    guard let name = json["name"]?.string else { return nil }
    self.init(
      name: name, kind: json["kind"]?.string.flatMap(Kind.init) ?? .addOn,
      state: json["state"]?.string.flatMap(State.init) ?? .notReady,
      detail: json["detail"]?.string ?? "")
    problems = json["problems"]?.list(\.string) ?? []
  }

  fileprivate var json: JSONValue {
    [
      "name": .string(name), "kind": .string(kind.rawValue), "state": .string(state.rawValue),
      "detail": .string(detail), "problems": .array(problems.map(JSONValue.string)),
    ]
  }
}

extension HostHealth.ComponentProblem {
  /// A kind of a later release counts as `other`.
  fileprivate init(_ json: JSONValue) {
    func text(_ name: String) -> String { json[name]?.string ?? "" }
    let problem = Problem(
      Problem.Kind(rawValue: text("kind")) ?? .other, subject: text("subject"), text("message"),
      fix: text("fix"))
    self.init(problem, of: text("component"))
  }

  fileprivate var json: JSONValue {
    [
      "component": .string(component), "kind": .string(problem.kind.rawValue),
      "subject": .string(problem.subject), "message": .string(problem.message),
      "fix": .string(problem.fix),
    ]
  }
}

extension HostHealth.Disk {
  fileprivate init?(_ json: JSONValue) {
    guard let path = json["path"]?.string, let total = json["totalBytes"]?.amount,
      let available = json["availableBytes"]?.amount
    else { return nil }
    self.init(path: path, totalBytes: total, availableBytes: available)
    (lacksInodes, failure) = (json["lacksInodes"] == true, json["failure"]?.string)
  }

  fileprivate var json: JSONValue {
    [
      "path": .string(path), "totalBytes": .integer(totalBytes),
      "availableBytes": .integer(availableBytes), "lacksInodes": .bool(lacksInodes),
      "failure": .optional(failure),
    ]
  }
}

extension HostHealth.Certificate {
  fileprivate init?(_ json: JSONValue) {
    guard let name = json["name"]?.string else { return nil }
    let lifetime = json["issued"]?.time.flatMap { start in
      json["expires"]?.time.map { CertificateLifetime(start: start, end: $0) }
    }
    self.init(name: name, isCA: json["isCA"] == true, lifetime: lifetime)
  }

  fileprivate var json: JSONValue {
    [
      "name": .string(name), "isCA": .bool(isCA), "issued": .optional(lifetime?.start.rfc3339),
      "expires": .optional(lifetime?.end.rfc3339),
    ]
  }
}

extension MemberHealth {
  fileprivate init?(_ json: JSONValue) {
    guard let name = json["name"]?.string else { return nil }
    self.init(name: name, host: json["host"]?.string ?? "", url: json["url"]?.string ?? "")
    failure = json["failure"]?.string
    servesReads = json["servesReads"] == true
    isVoter = json["isVoter"] == true
    isLeader = json["isLeader"] == true
    id = json["id"]?.string ?? ""
    revision = json["revision"]?.amount ?? 0
    sizeBytes = json["sizeBytes"]?.amount ?? 0
    quotaBytes = json["quotaBytes"]?.amount ?? 0
    errors = json["errors"]?.list(\.string) ?? []
  }

  var json: JSONValue {
    [
      "name": .string(name), "host": .string(host), "url": .string(url), "id": .string(id),
      "failure": .optional(failure), "servesReads": .bool(servesReads), "isVoter": .bool(isVoter),
      "isLeader": .bool(isLeader), "revision": .integer(revision), "sizeBytes": .integer(sizeBytes),
      "quotaBytes": .integer(quotaBytes), "errors": .array(errors.map(JSONValue.string)),
    ]
  }
}

extension NodeHealth {
  fileprivate init?(_ json: JSONValue) {
    guard let name = json["name"]?.string else { return nil }
    self.init(name: name, hasHeartbeat: json["hasHeartbeat"] == true)
    isShuttingDown = json["isShuttingDown"] == true
    notReady = json["notReady"]?.string
    containerFailure = json["containerFailure"]?.string
    pressures = json["pressures"]?.list(\.string) ?? []
    version = json["version"]?.string ?? ""
  }

  var json: JSONValue {
    [
      "name": .string(name), "hasHeartbeat": .bool(hasHeartbeat), "notReady": .optional(notReady),
      "isShuttingDown": .bool(isShuttingDown),
      "containerFailure": .optional(containerFailure),
      "pressures": .array(pressures.map(JSONValue.string)), "version": .string(version),
    ]
  }
}

extension JSONValue {
  static func integer(_ value: Int64?) -> JSONValue {
    value.map { .number(JSONNumber($0)) } ?? .null
  }

  static func optional(_ value: String?) -> JSONValue { value.map(JSONValue.string) ?? .null }

  static func strings(byName values: [String: String]) -> JSONValue {
    .object(
      JSONObject(values.sorted { $0.key < $1.key }.map { .init(name: $0, value: .string($1)) }))
  }

  var stringsByName: [String: String] {
    (object?.members ?? []).reduce(into: [:]) { $0[$1.name] = $1.value.string }
  }

  fileprivate var time: WallTime? { string.flatMap { WallTime(rfc3339: $0) } }
  fileprivate var amount: Int64? { int64.map { max(0, $0) } }

  fileprivate func list<Element>(_ decode: (JSONValue) -> Element?) -> [Element]? {
    guard let values = array else { return nil }
    let elements = values.compactMap(decode)
    return elements.count == values.count ? elements : nil
  }
}
