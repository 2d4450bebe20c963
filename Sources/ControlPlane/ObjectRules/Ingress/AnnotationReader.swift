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
  mutating func value<Value>(_ name: String, _ expected: String, _ parse: (String) -> Value?)
    -> Value?
  {
    handled.insert(Self.prefix + name)
    guard let text = annotations[Self.prefix + name]?.trimmed, !text.isEmpty else { return nil }
    if let value = parse(String(text)) { return value }
    errors.append("\(Self.prefix)\(name) must be \(expected)")
    return nil
  }

  mutating func text(
    _ name: String, _ expected: String = "one line of text",
    where isValid: (String) -> Bool = { _ in true }
  ) -> String? {
    value(name, expected) { RouteFilter.isHeaderValue($0) && isValid($0) ? $0 : nil }
  }

  mutating func choice(_ name: String, _ choices: [String]) -> String? {
    value(name, "one of " + choices.joined(separator: ", ")) { text in
      choices.first { $0.lowercased() == text.lowercased() }
    }
  }

  mutating func flag(_ name: String) -> Bool? {
    choice(name, ["true", "false", "on", "off"]).map { $0 == "true" || $0 == "on" }
  }

  mutating func number(_ name: String, in range: ClosedRange<Int64>) -> Int64? {
    value(name, "a number from \(range.lowerBound) to \(range.upperBound)") {
      Int64($0).flatMap { range.contains($0) ? $0 : nil }
    }
  }

  mutating func seconds(_ name: String) -> Int64? {
    value(name, "a number of seconds") {
      Int32($0.removingSuffix("s") ?? $0).flatMap { $0 > 0 ? Int64($0) : nil }
    }
  }

  mutating func list<Value>(_ name: String, of expected: String, _ parse: (String) -> Value?)
    -> [Value]?
  {
    value(name, "a comma-separated list of \(expected)") { text in
      let items = text.split(byte: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
      let values = items.compactMap(parse)
      return values.count == items.count ? values : nil
    }
  }

  /// Reads a URL or a path that may contain variables.
  mutating func template(_ name: String) -> String? {
    let expected =
      "a URL or path without spaces, and with no variables except $"
      + RouteFilter.variables.joined(separator: ", $")
    return text(name, expected) { text in
      text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        && text.split(byte: "$", omittingEmptySubsequences: false).dropFirst().allSatisfy {
          $0.first?.isNumber == true
            || RouteFilter.variables.contains(String($0.prefix { $0.isLetter || $0 == "_" }))
        }
    }
  }

  /// Reads `NAME` or `NAMESPACE/NAME`.
  mutating func secret(_ name: String, in namespace: String) -> ObjectKey? {
    value(name, "the name of a Secret in the namespace of the Ingress") {
      let name = $0.removingPrefix(namespace + "/") ?? $0
      return name.contains(byte: "/") ? nil : PodSources.key(.secret, name, in: namespace)
    }
  }
}
