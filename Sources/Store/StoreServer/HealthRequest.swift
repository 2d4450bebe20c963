import Base
public import EtcdAPI

/// One of the checks of `/livez` and `/readyz`, named as in etcd.
public enum StoreHealthCheck: String, Hashable, Sendable, CaseIterable {
  case dataCorruption = "data_corruption"
  case serializableRead = "serializable_read"
  case linearizableRead = "linearizable_read"
  case nonLearner = "non_learner"

  /// The checks of each endpoint, in the order in which etcd lists them.
  static let live: [StoreHealthCheck] = [.serializableRead]
  static let ready: [StoreHealthCheck] = [
    .dataCorruption, .serializableRead, .linearizableRead, .nonLearner,
  ]
}

/// A parsed HTTP health check request.
public enum HealthRequest: Equatable, Sendable {
  /// `/health?serializable=&exclude=ALARM`: one JSON object.
  case health(serializable: Bool, excludedAlarms: [String])
  /// `/livez`, `/readyz` and `/readyz/<check>`: lines of text.
  case checks([StoreHealthCheck], verbose: Bool)

  /// A read that must be attempted to evaluate the request.
  public enum RequiredRead: Hashable, Sendable {
    case serializable, linearizable
  }

  public init?(path: String, query: String) {
    let parameters = Self.parseQueryParameters(query)
    let excluded = parameters.filter { $0.name == "exclude" }.map(\.value)
    let isVerbose = parameters.contains { $0.name == "verbose" }
    if path == "/health" {
      let serializable = parameters.first { $0.name == "serializable" }?.value == "true"
      self = .health(serializable: serializable, excludedAlarms: excluded)
      return
    }
    for (root, checks) in [("/livez", StoreHealthCheck.live), ("/readyz", StoreHealthCheck.ready)] {
      if path == root {
        self = .checks(checks.filter { !excluded.contains($0.rawValue) }, verbose: isVerbose)
        return
      }
      if path.hasPrefix(bytes: root + "/"),
        let check = checks.first(where: { $0.rawValue == path.dropFirst(root.count + 1) })
      {
        self = .checks([check], verbose: isVerbose)
        return
      }
    }
    return nil
  }

  public var reads: [RequiredRead] {
    switch self {
    case .health(let serializable, _):
      return [serializable ? .serializable : .linearizable]
    case .checks(let checks, _):
      var reads: [RequiredRead] = []
      if checks.contains(.serializableRead) { reads.append(.serializable) }
      if checks.contains(.linearizableRead) { reads.append(.linearizable) }
      return reads
    }
  }

  /// Splits a query string. Percent escapes are not decoded, because no supported parameter has
  /// any.
  private static func parseQueryParameters(_ query: String) -> [(name: Substring, value: String)] {
    query.split(byte: "&").map { part in
      guard let equals = part.firstIndex(of: "=") else { return (part, "") }
      return (part[..<equals], String(part[part.index(after: equals)...]))
    }
  }
}

/// The member state and read results from which a health request is evaluated.
public struct HealthCheckInputs: Equatable, Sendable {
  public var alarms: [AlarmType]
  public var hasLeader: Bool
  public var isLearner: Bool
  /// The results of the reads that the request required.
  public var serializable: EtcdStatus
  public var linearizable: EtcdStatus

  public init(
    alarms: [AlarmType], hasLeader: Bool, isLearner: Bool, serializable: EtcdStatus = .ok,
    linearizable: EtcdStatus = .ok
  ) {
    self.alarms = alarms
    self.hasLeader = hasLeader
    self.isLearner = isLearner
    self.serializable = serializable
    self.linearizable = linearizable
  }
}

/// A small HTTP response.
public struct PlainHTTPResponse: Equatable, Sendable {
  public let status: UInt16
  public let contentType: String
  public let body: String

  public init(status: UInt16, contentType: String, body: String) {
    self.status = status
    self.contentType = contentType
    self.body = body
  }

  static let text = "text/plain; charset=utf-8"
  static let json = "application/json"

  static func plainText(_ status: UInt16, _ body: String) -> Self {
    Self(status: status, contentType: text, body: body)
  }
}

extension HealthRequest {
  /// Returns the response in etcd's format, with status 200 if the member is healthy and 503 if
  /// not.
  public func response(_ inputs: HealthCheckInputs) -> PlainHTTPResponse {
    switch self {
    case .health(let serializable, let excludedAlarms):
      let reason = Self.failureReason(inputs, serializable: serializable, excluding: excludedAlarms)
      let body = "{\"health\":\"\(reason == nil)\",\"reason\":\"\(reason ?? "")\"}"
      return reason == nil ? .plainText(200, body) : .plainText(503, body + "\n")
    case .checks(let checks, let verbose):
      var lines = ""
      var isHealthy = true
      for check in checks {
        if let failure = Self.checkFailureReason(of: check, inputs) {
          isHealthy = false
          lines += "[-]\(check.rawValue) failed: \(failure)\n"
        } else {
          lines += "[+]\(check.rawValue) ok\n"
        }
      }
      guard isHealthy else { return .plainText(503, lines + "\n") }
      return .plainText(200, (verbose ? lines : "") + "ok\n")
    }
  }

  private static func failureReason(
    _ inputs: HealthCheckInputs, serializable: Bool, excluding excluded: [String]
  ) -> String? {
    for alarm in inputs.alarms where !excluded.contains(name(of: alarm)) {
      return "ALARM \(name(of: alarm))"
    }
    if !serializable, !inputs.hasLeader { return "RAFT NO LEADER" }
    let read = serializable ? inputs.serializable : inputs.linearizable
    return read == .ok ? nil : "RANGE ERROR:\(read.text)"
  }

  static func checkFailureReason(of check: StoreHealthCheck, _ inputs: HealthCheckInputs) -> String?
  {
    switch check {
    case .dataCorruption:
      inputs.alarms.contains(.corrupt) ? "alarm activated: CORRUPT" : nil
    case .serializableRead:
      inputs.serializable == .ok ? nil : "range error: \(inputs.serializable.text)"
    case .linearizableRead:
      inputs.linearizable == .ok ? nil : "range error: \(inputs.linearizable.text)"
    case .nonLearner:
      inputs.isLearner ? "not supported for learner" : nil
    }
  }

  private static func name(of alarm: AlarmType) -> String {
    switch alarm {
    case .nospace: "NOSPACE"
    case .corrupt: "CORRUPT"
    case .none, .unrecognized: "UNKNOWN"
    }
  }
}
