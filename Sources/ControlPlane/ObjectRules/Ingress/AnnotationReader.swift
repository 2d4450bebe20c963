import Base
import NetworkModel
import Objects

/// Reads the values of ingress-nginx annotations, and records which were read and which are
/// invalid.
struct AnnotationReader {
  let annotations: [String: String]
  private(set) var handled: Set<String> = []
  var errors: [String] = []

  static let prefix = "nginx.ingress.kubernetes.io/"

  /// Returns nil if the annotation is absent, empty or invalid.
  mutating func readValue<Value>(_ name: String, _ expected: String, _ parse: (String) -> Value?)
    -> Value?
  {
    handled.insert(Self.prefix + name)
    guard let text = annotations[Self.prefix + name]?.trimmed, !text.isEmpty else { return nil }
    if let value = parse(String(text)) { return value }
    errors.append("\(Self.prefix)\(name) must be \(expected)")
    return nil
  }

  mutating func readText(
    _ name: String, _ expected: String = "one line of text",
    where isValid: (String) -> Bool = { _ in true }
  ) -> String? {
    readValue(name, expected) { RouteFilter.isHeaderValue($0) && isValid($0) ? $0 : nil }
  }

  mutating func readChoice(_ name: String, _ choices: [String]) -> String? {
    readValue(name, "one of " + choices.joined(separator: ", ")) { text in
      choices.first { $0.lowercased() == text.lowercased() }
    }
  }

  mutating func readBool(_ name: String) -> Bool? {
    readChoice(name, ["true", "false", "on", "off"]).map { $0 == "true" || $0 == "on" }
  }

  mutating func readInteger(_ name: String, in range: ClosedRange<Int64>) -> Int64? {
    readValue(name, "a number from \(range.lowerBound) to \(range.upperBound)") {
      Int64($0).flatMap { range.contains($0) ? $0 : nil }
    }
  }

  mutating func readSeconds(_ name: String) -> Int64? {
    readValue(name, "a number of seconds") {
      Int32($0.removingSuffix("s") ?? $0).flatMap { $0 > 0 ? Int64($0) : nil }
    }
  }

  mutating func readList<Value>(_ name: String, of expected: String, _ parse: (String) -> Value?)
    -> [Value]?
  {
    readValue(name, "a comma-separated list of \(expected)") { text in
      let items = text.split(byte: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
      let values = items.compactMap(parse)
      return values.count == items.count ? values : nil
    }
  }

  /// Reads a URL or a path that may contain variables.
  mutating func readURLTemplate(_ name: String) -> String? {
    let expected =
      "a URL or path without spaces, and with no variables except $"
      + RouteFilter.variables.joined(separator: ", $")
    return readText(name, expected) { text in
      text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        && text.split(byte: "$", omittingEmptySubsequences: false).dropFirst().allSatisfy {
          $0.first?.isNumber == true
            || RouteFilter.variables.contains(String($0.prefix { $0.isLetter || $0 == "_" }))
        }
    }
  }

  /// Reads `NAME` or `NAMESPACE/NAME`.
  mutating func readSecretReference(_ name: String, in namespace: String) -> ObjectKey? {
    readValue(name, "the name of a Secret in the namespace of the Ingress") {
      let name = $0.removingPrefix(namespace + "/") ?? $0
      return name.contains(byte: "/") ? nil : PodConfigSources.key(.secret, name, in: namespace)
    }
  }
}
