import JSON

/// A value in `registries.yaml` or in the configuration of credential providers.
typealias Setting = JSONReader<RegistrySettingError>

struct RegistrySettingError: JSONReaderError, CustomStringConvertible {
  let description: String

  init(path: String, _ reason: String) {
    description = "\(path.isEmpty ? "the file" : path) \(reason)"
  }
  init(path: String, expected: String) { self.init(path: path, "must be \(expected)") }
}

extension Setting {
  func rejectKeysOtherThan(_ known: String...) throws(Failure) {
    guard let key = try keys().first(where: { !known.contains($0) }) else { return }
    let choices = known.joined(separator: ", ")
    throw RegistrySettingError(path: self[key].path, "is not supported; supported keys: \(choices)")
  }
}
