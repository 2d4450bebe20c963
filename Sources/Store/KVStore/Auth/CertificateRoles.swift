public import Base
import JSON

/// An error in parsing a certificate roles document.
public enum CertificateRolesError: Error, Hashable, Sendable {
  case notJSON(line: Int, column: Int)
  /// A JSON field is missing, unknown, or of the wrong type. `path` has the form
  /// `roles[0].permissions[2]`.
  case wrongShape(path: String)
  /// A role is duplicated, or has the built-in name `root`.
  case reservedOrRepeatedRole(path: String)
  /// `{cn}` is not a complete path component, or is used with `rangeEnd`.
  case unsafePlaceholder(path: String)
  /// A range contains no key.
  case emptyRange(path: String)
}

extension CertificateRolesError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .notJSON(let line, let column): "invalid JSON at line \(line), column \(column)"
    case .wrongShape(let path):
      "\(path) is missing, unknown or of the wrong type; see 'keelson help roles'"
    case .reservedOrRepeatedRole(let path):
      "\(path) is a duplicate role name or the reserved name root"
    case .unsafePlaceholder(let path):
      "in \(path), the placeholder {cn} (the certificate's common name) must be between "
        + "slashes and cannot be used with a range end"
    case .emptyRange(let path): "the key range of \(path) is empty"
    }
  }
}

/// Key permissions by client certificate: the CN is the user, and each O is a role.
///
/// The document is JSON:
///
///     {"roles": [{"name": "node", "permissions": [
///       {"key": "/nodes/{cn}/actual/", "prefix": true, "access": "readwrite"},
///       {"key": "/network/", "rangeEnd": "/network0", "access": "read"},
///       {"key": "/version", "access": "read"},
///       {"grants": "/nodes/{cn}/grants", "access": "read"}]}]}
///
/// - `key` alone is one key. With `prefix`, it is all keys that start with it. With `rangeEnd`, it
///   is the keys from `key` up to, but excluding, `rangeEnd`. `access` is `read`, `write` or
///   `readwrite`.
/// - `grants` lets the client read exactly the key K, which begins with `/`, while the key
///   `<grants>` + K exists.
/// - `{cn}` is replaced by the certificate's CN. It must be a complete path component: after a `/`
///   or at the start, and before a `/` (or the end, for a single key), so that `n1` cannot access
///   the keys of `n10`. Such a permission does not apply to a CN that is empty or contains a `/`.
/// - The O `root` is the administrator and has full access. A client whose Os name no role has no
///   access.
public struct CertificateRoles: Hashable, Sendable {
  /// The built-in administrator role.
  public static let administrator: Bytes = "root"

  /// The document as it was applied.
  public let document: Bytes
  let roles: [Role]

  struct Role: Hashable, Sendable {
    let name: Bytes
    let permissions: [Permission]
  }

  struct Permission: Hashable, Sendable {
    enum Scope: Hashable, Sendable {
      case key(KeyPattern)
      case prefix(KeyPattern)
      case range(Bytes, end: Bytes)
      case grants(KeyPattern)
    }

    let scope: Scope
    let canRead: Bool
    let canWrite: Bool
  }

  /// A key that may contain `{cn}` once.
  struct KeyPattern: Hashable, Sendable {
    let before: Bytes
    /// The part after `{cn}`, or nil if there is no placeholder.
    let after: Bytes?

    /// Substitutes the CN. Returns nil if the pattern does not apply to this CN.
    func keyForCommonName(_ commonName: Bytes) -> Bytes? {
      guard let after else { return before }
      if commonName.isEmpty || commonName.contains("/") { return nil }
      return Bytes(joining: [before, commonName, after])
    }
  }

  public init(parsing document: Bytes) throws(CertificateRolesError) {
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue(parsing: document)
    } catch {
      throw .notJSON(line: error.line, column: error.column)
    }
    guard case .object(let top) = value, top.count == 1, case .array(let elements)? = top["roles"]
    else { throw .wrongShape(path: "roles") }
    var roles: [Role] = []
    for (position, element) in elements.enumerated() {
      let path = "roles[\(position)]"
      let role = try Self.parseRole(element, path)
      if role.name == Self.administrator || roles.contains(where: { $0.name == role.name }) {
        throw .reservedOrRepeatedRole(path: path)
      }
      roles.append(role)
    }
    self.document = document.detached
    self.roles = roles
  }

  private static func parseRole(
    _ value: JSONValue, _ path: String
  ) throws(CertificateRolesError) -> Role {
    guard case .object(let object) = value, object.count == 2,
      case .string(let name)? = object["name"], !name.isEmpty,
      case .array(let elements)? = object["permissions"]
    else { throw .wrongShape(path: path) }
    var permissions: [Permission] = []
    for (position, element) in elements.enumerated() {
      permissions.append(try parsePermission(element, "\(path).permissions[\(position)]"))
    }
    return Role(name: Bytes(name), permissions: permissions)
  }

  private static func parsePermission(
    _ value: JSONValue, _ path: String
  ) throws(CertificateRolesError) -> Permission {
    guard case .object(let object) = value, case .string(let access)? = object["access"] else {
      throw .wrongShape(path: path)
    }
    let known = ["key", "prefix", "rangeEnd", "grants", "access"]
    for member in object.members where !known.contains(member.name) {
      throw .wrongShape(path: "\(path).\(member.name)")
    }
    guard ["read", "write", "readwrite"].contains(access) else {
      throw .wrongShape(path: "\(path).access")
    }
    let scope = try parseScope(object, path)
    if case .grants = scope, access != "read" { throw .wrongShape(path: "\(path).access") }
    return Permission(scope: scope, canRead: access != "write", canWrite: access != "read")
  }

  private static func parseScope(
    _ object: JSONObject, _ path: String
  ) throws(CertificateRolesError) -> Permission.Scope {
    if let grants = object["grants"] {
      guard case .string(let text) = grants, object.count == 2 else {
        throw .wrongShape(path: path)
      }
      let pattern = try parseKeyPattern(text, path)
      if let after = pattern.after, after.isEmpty { throw .unsafePlaceholder(path: path) }
      return .grants(pattern)
    }
    guard case .string(let key)? = object["key"] else { throw .wrongShape(path: path) }
    if let rangeEnd = object["rangeEnd"] {
      guard case .string(let end) = rangeEnd, object["prefix"] == nil else {
        throw .wrongShape(path: path)
      }
      let start = try parseKeyPattern(key, path)
      guard start.after == nil, try parseKeyPattern(end, path).after == nil else {
        throw .unsafePlaceholder(path: path)
      }
      guard !key.isEmpty, Bytes(key) < Bytes(end) else { throw .emptyRange(path: path) }
      return .range(Bytes(key), end: Bytes(end))
    }
    var isPrefix = false
    if let prefix = object["prefix"] {
      guard case .bool(let flag) = prefix else { throw .wrongShape(path: path) }
      isPrefix = flag
    }
    let pattern = try parseKeyPattern(key, path)
    guard isPrefix else {
      if key.isEmpty { throw .emptyRange(path: path) }
      return .key(pattern)
    }
    if let after = pattern.after, after.isEmpty { throw .unsafePlaceholder(path: path) }
    return .prefix(pattern)
  }

  /// Splits at `{cn}`, which must be a complete path component.
  private static func parseKeyPattern(
    _ text: String, _ path: String
  ) throws(CertificateRolesError) -> KeyPattern {
    let bytes = Array(text.utf8)
    let placeholder = Array("{cn}".utf8)
    let offsets = bytes.indices.filter { bytes[$0...].starts(with: placeholder) }
    guard let offset = offsets.first else { return KeyPattern(before: Bytes(bytes), after: nil) }
    let before = Bytes(Array(bytes[..<offset]))
    let after = Bytes(Array(bytes[(offset + placeholder.count)...]))
    let slash = UInt8(ascii: "/")
    let isCompleteComponent =
      (before.isEmpty || before[before.count - 1] == slash) && (after.isEmpty || after[0] == slash)
    guard offsets.count == 1, isCompleteComponent else { throw .unsafePlaceholder(path: path) }
    return KeyPattern(before: before, after: after)
  }
}
