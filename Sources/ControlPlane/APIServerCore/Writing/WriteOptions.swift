import Base
import HTTP
import Objects
import ReconcilerKit

/// The query options of a write (meta/v1 CreateOptions, UpdateOptions, PatchOptions). Unknown
/// parameters are ignored.
struct WriteOptions: Equatable, Sendable {
  /// Whether to do everything except the commit, and respond as if it had succeeded.
  var isDryRun = false
  /// The manager of the written fields: from the query, or else the start of the User-Agent
  /// (apiserver managerOrUserAgent).
  var fieldManager = ""
  var fieldValidation = FieldValidation.warn
  /// Whether server-side apply takes over fields from other managers.
  var isForced = false

  enum FieldValidation: String, Sendable {
    case ignore = "Ignore"
    case warn = "Warn"
    case strict = "Strict"
  }

  private static let managerBytesMax = 128

  init(_ exchange: RequestState, isApply: Bool = false) throws(APIStatus) {
    let target = exchange.info.target
    var errors: [FieldError] = []
    let dryRun = target.values(of: "dryRun")
    isDryRun = !dryRun.isEmpty
    if let error = Self.dryRunError(dryRun) { errors.append(error) }
    let isPatch = exchange.info.verb == .patch
    if let force = target.booleanParameter("force"), isPatch {
      isForced = force
      if !isApply {
        errors.append(
          FieldError(
            path: "force", type: .forbidden, detail: "may not be specified for non-apply patch"))
      }
    }
    let manager = target["fieldManager"] ?? ""
    if isApply, manager.isEmpty {
      errors.append(
        FieldError(path: "fieldManager", type: .required, detail: "is required for apply patch"))
    }
    errors += Self.fieldManagerErrors(manager)
    fieldManager = manager.isEmpty ? Self.userAgentPrefix(of: exchange.request.fields) : manager
    let validation = target["fieldValidation"] ?? ""
    if let known = FieldValidation(rawValue: validation) {
      fieldValidation = known
    } else if !validation.isEmpty {
      errors.append(
        FieldError(
          path: "fieldValidation", type: .unsupported, value: "\"\(validation)\"",
          detail: #"supported values: "", "Ignore", "Strict", "Warn""#))
    }
    guard errors.isEmpty else { throw .invalidOptions(Self.kindName(exchange.info.verb), errors) }
  }

  private static func kindName(_ verb: RequestInfo.Verb) -> String {
    switch verb {
    case .patch: "PatchOptions"
    case .update: "UpdateOptions"
    case .delete, .deletecollection: "DeleteOptions"
    case .get, .list, .watch, .create, .post, .put, .head, .options: "CreateOptions"
    }
  }

  static func dryRunError(_ values: [String]) -> FieldError? {
    guard values.contains(where: { $0 != "All" }) else { return nil }
    let texts = values.map { "\"\($0)\"" }.joined(separator: ", ")
    return FieldError(
      path: "dryRun", type: .unsupported, value: "[]string{\(texts)}",
      detail: #"supported values: "All""#)
  }

  private static func fieldManagerErrors(_ name: String) -> [FieldError] {
    var errors: [FieldError] = []
    if name.utf8.count > managerBytesMax {
      errors.append(
        FieldError(
          path: "fieldManager", type: .tooLong,
          detail: "may not be more than \(managerBytesMax) bytes"))
    }
    if !name.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable) {
      errors.append(
        FieldError(
          path: "fieldManager", type: .invalid, value: "\"\(name)\"",
          detail: "should only contain printable characters"))
    }
    return errors
  }

  /// Returns the User-Agent up to its first slash, without unprintable characters.
  private static func userAgentPrefix(of fields: HeaderFields) -> String {
    guard let agent = fields["user-agent"]?.utf8 else { return "unknown" }
    var name = ""
    for scalar in agent.unicodeScalars {
      if scalar == "/" { break }
      guard GoStringFormatting.isPrintable(scalar) else { continue }
      guard name.utf8.count + UTF8.width(scalar) <= managerBytesMax else { break }
      name.unicodeScalars.append(scalar)
    }
    return name.isEmpty ? "unknown" : name
  }
}
