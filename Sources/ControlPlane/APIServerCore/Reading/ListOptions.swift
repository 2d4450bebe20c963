import JSON
import Objects

/// The query parameters of a list or a watch (meta/v1 ListOptions).
struct ListOptions: Equatable, Sendable {
  var selector = ObjectSelector()
  /// 0 means no limit.
  var limit: Int64 = 0
  var continueText = ""
  var revision = RequestedRevision.latest
  var match: ResourceVersionMatch?
  var sendsInitialEvents: Bool?
  var allowsBookmarks = false
  var timeoutSeconds: Int64?

  enum ResourceVersionMatch: String, Sendable {
    case exact = "Exact"
    case notOlderThan = "NotOlderThan"
  }

  /// Throws 400 or 422 for invalid options, as kube-apiserver does.
  init(_ target: APIRequestTarget, of kind: Kind, isWatch: Bool) throws(APIStatus) {
    limit = try Self.parseInteger(target["limit"]) ?? 0
    timeoutSeconds = try Self.parseInteger(target["timeoutSeconds"])
    sendsInitialEvents = target.booleanParameter("sendInitialEvents")
    allowsBookmarks = target.booleanParameter("allowWatchBookmarks") ?? false
    continueText = target["continue"] ?? ""
    try Self.validateQuery(target, isWatch: isWatch)
    match = target["resourceVersionMatch"].flatMap(ResourceVersionMatch.init(rawValue:))
    do throws(LabelSelectorError) {
      selector.labels = try LabelSelector(parsing: target["labelSelector"] ?? "")
    } catch {
      guard case .text(let text) = error else { throw .badRequest("\(error)") }
      throw .badRequest(text)
    }
    selector.fields = try FieldSelector(parsing: target["fieldSelector"] ?? "", of: kind)
    revision = try RequestedRevision(target["resourceVersion"] ?? "", isWatch: isWatch)
  }

  private static func parseInteger(_ text: String?) throws(APIStatus) -> Int64? {
    guard let text, !text.isEmpty else { return nil }
    guard let number = Int64(text) else {
      throw .badRequest(
        "strconv.ParseInt: parsing \(JSONValue.string(text).text()): "
          + (isDigits(text) ? "value out of range" : "invalid syntax"))
    }
    return number
  }

  fileprivate static func isDigits(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.allSatisfy { (0x30...0x39).contains($0) }
  }

  /// Validates the options like Kubernetes' `ValidateListOptions`
  /// (meta/internalversion/validation).
  private static func validateQuery(_ target: APIRequestTarget, isWatch: Bool) throws(APIStatus) {
    let match = target["resourceVersionMatch"] ?? ""
    var errors: [FieldError] = []
    func forbid(_ detail: String, at path: String = "resourceVersionMatch") {
      errors.append(FieldError(path: path, type: .forbidden, detail: detail))
    }
    func addUnsupportedError(_ values: String) {
      errors.append(
        FieldError(
          path: "resourceVersionMatch", type: .unsupported,
          value: JSONValue.string(match).text(), detail: "supported values: \(values)"))
    }
    let sendsInitialEvents = target["sendInitialEvents"] != nil
    let isContinued = target["continue"]?.isEmpty == false
    if isWatch, sendsInitialEvents, match != ResourceVersionMatch.notOlderThan.rawValue {
      forbid("sendInitialEvents requires setting resourceVersionMatch to NotOlderThan")
    }
    if isWatch, !match.isEmpty {
      if !sendsInitialEvents {
        forbid("resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided")
      }
      if match != ResourceVersionMatch.notOlderThan.rawValue {
        addUnsupportedError("\"NotOlderThan\"")
      }
      if isContinued { forbid(continued) }
    } else if !match.isEmpty {
      let revision = target["resourceVersion"] ?? ""
      if revision.isEmpty {
        forbid("resourceVersionMatch is forbidden unless resourceVersion is provided")
      }
      if isContinued { forbid(continued) }
      if ResourceVersionMatch(rawValue: match) == nil {
        addUnsupportedError("\"\", \"Exact\", \"NotOlderThan\"")
      }
      if match == ResourceVersionMatch.exact.rawValue, revision == "0" {
        forbid("resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\"")
      }
    }
    if !isWatch, sendsInitialEvents {
      forbid("sendInitialEvents is forbidden for list", at: "sendInitialEvents")
    }
    if !errors.isEmpty { throw .invalidOptions("ListOptions", errors) }
  }

  private static let continued = "resourceVersionMatch is forbidden when continue is provided"
}

/// The query's resourceVersion.
enum RequestedRevision: Equatable, Sendable {
  /// No resourceVersion, which means the latest revision.
  case latest
  /// `0`: any cached revision.
  case any
  case at(Int64)

  /// The error for an invalid value differs between lists and watches.
  init(_ text: String, isWatch: Bool) throws(APIStatus) {
    if text.isEmpty {
      self = .latest
      return
    }
    guard ListOptions.isDigits(text), let revision = Int64(text) else {
      let quoted = JSONValue.string(text).text()
      let reason = ListOptions.isDigits(text) ? "value out of range" : "invalid syntax"
      let message =
        "resourceVersion: Invalid value: \(quoted): strconv.ParseUint: parsing \(quoted): \(reason)"
      if isWatch { throw APIStatus(500, "", message) }
      throw .badRequest("invalid resource version: \(message)")
    }
    self = revision == 0 ? .any : .at(revision)
  }
}
