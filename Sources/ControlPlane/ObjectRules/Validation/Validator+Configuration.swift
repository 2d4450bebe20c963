import Base
import JSON
import Objects

/// Validates ConfigMaps and Secrets (apis/core/validation).
extension Validator {
  private static let bytesMax = 1 << 20
  private static let immutableMessage = "field is immutable when `immutable` is set"

  mutating func validateConfigMap(_ object: JSONObject) {
    let data = CoreV1.ConfigMap(object).data.json.members
    let binary = CoreV1.ConfigMap(object).binaryData
    var bytes = validateConfigKeys("data", of: object)
    for member in data where binary[member.name] != nil {
      let field = "data[\(member.name.truncated())]"
      reportInvalid(field, member.name, "duplicate of key present in binaryData")
    }
    bytes += validateConfigKeys("binaryData", of: object)
    if bytes > Self.bytesMax {
      report(.tooLong, "[]", "may not be more than \(Self.bytesMax) bytes")
    }
  }

  /// Validates the keys, and returns the total size of the values: as text for `data`, otherwise
  /// after Base64 decoding.
  private mutating func validateConfigKeys(_ field: String, of object: JSONObject) -> Int {
    var bytes = 0
    withFieldPath(field) { validator in
      for member in object[field]?.object?.members ?? [] {
        validator.withFieldPath(key: member.name) {
          $0.reportInvalid(nil, member.name, NameSyntax.validateConfigKey(member.name))
        }
        let value = member.value
        bytes += field == "data" ? value.string?.utf8.count ?? 0 : Self.base64DecodedLength(value)
      }
    }
    return bytes
  }

  mutating func validateConfigMapUpdate(_ object: JSONObject, replacing old: JSONObject) {
    validateImmutableFields(["data", "binaryData"], object, replacing: old)
  }

  private mutating func validateImmutableFields(
    _ fields: [String], _ object: JSONObject, replacing old: JSONObject
  ) {
    guard old["immutable"]?.bool == true else { return }
    if object["immutable"]?.bool != true { reportForbidden("immutable", Self.immutableMessage) }
    for field in fields
    where object[field]?.object ?? JSONObject() != old[field]?.object ?? JSONObject() {
      reportForbidden(field, Self.immutableMessage)
    }
  }

  // MARK: - Secrets

  mutating func validateSecret(_ object: JSONObject) {
    let data = CoreV1.Secret(object).data
    _ = validateConfigKeys("data", of: object)
    if data.json.members.reduce(0, { $0 + Self.base64DecodedLength($1.value) }) > Self.bytesMax {
      report(.tooLong, "data", "may not be more than \(Self.bytesMax) bytes")
    }
    validateSecretType(CoreV1.Secret(object), data)
  }

  private static func base64DecodedLength(_ value: JSONValue) -> Int {
    let text = value.string?.utf8 ?? "".utf8
    return text.count / 4 * 3 - text.suffix(2).count { $0 == UInt8(ascii: "=") }
  }

  private mutating func validateSecretType(_ secret: CoreV1.Secret, _ data: StringMap) {
    switch secret.type {
    case "kubernetes.io/service-account-token":
      let key = "kubernetes.io/service-account.name"
      if (secret.metadata.annotations[key] ?? "").isEmpty {
        reportRequired("metadata.annotations[\(key)]")
      }
    case "kubernetes.io/dockercfg": validateDockerConfiguration(".dockercfg", of: data)
    case "kubernetes.io/dockerconfigjson":
      validateDockerConfiguration(".dockerconfigjson", of: data)
    case "kubernetes.io/basic-auth":
      if data["username"] == nil, data["password"] == nil {
        for key in ["username", "password"] { reportRequired("data[\(key)]") }
      }
    case "kubernetes.io/ssh-auth":
      if (data["ssh-privatekey"] ?? "").isEmpty { reportRequired("data[ssh-privatekey]") }
    case "kubernetes.io/tls":
      for key in ["tls.crt", "tls.key"] where data[key] == nil { reportRequired("data[\(key)]") }
    default: break
    }
  }

  private mutating func validateDockerConfiguration(_ key: String, of data: StringMap) {
    guard let text = data[key] else { return reportRequired("data[\(key)]") }
    do {
      _ = try JSONValue(parsing: Base64.decode(text) ?? Bytes())
    } catch {
      reportInvalid("data[\(key)]", "<secret contents redacted>", Self.goErrorMessage(of: error))
    }
  }

  /// Returns the message of Go's encoding/json for the error.
  private static func goErrorMessage(of error: JSONError) -> String {
    switch error.reason {
    case .unexpectedByte(let byte) where (0x20..<0x7F).contains(byte):
      "invalid character '\(Character(Unicode.Scalar(byte)))' looking for beginning of value"
    case .unexpectedEnd: "unexpected end of JSON input"
    case .unexpectedByte, .trailingBytes, .invalidNumber, .invalidEscape, .loneSurrogate,
      .controlCharacter, .invalidUTF8, .duplicateMember, .tooDeep, .tooLong, .tooManyCombiningMarks:
      "\(error)"
    }
  }

  mutating func validateSecretUpdate(_ object: JSONObject, replacing old: JSONObject) {
    validateImmutable("type", of: object, replacing: old)
    validateImmutableFields(["data"], object, replacing: old)
  }

  /// Reports a change of an immutable string field. A missing field equals an empty string.
  mutating func validateImmutable(_ field: String, of object: JSONObject, replacing old: JSONObject)
  {
    let text = object[field]?.string ?? ""
    guard text != old[field]?.string ?? "" else { return }
    reportInvalid(field, text, "field is immutable")
  }
}
