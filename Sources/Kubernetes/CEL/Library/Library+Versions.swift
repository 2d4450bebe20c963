import JSON
import Base

extension Library {
  mutating func addVersions() {
    let type = SemanticVersion.type
    @Sendable func parse(_ arguments: Arguments) -> SemanticVersion? {
      let normalizes = arguments.values.count > 1 && arguments[1].equals(.bool(true))
      return SemanticVersion(arguments.text(0), normalizing: normalizes)
    }
    @Sendable func order(_ arguments: Arguments) -> Int64 {
      let versions = (0...1).map { arguments.opaque($0, SemanticVersion.self) }
      return versions[0] == versions[1] ? 0 : versions[0] < versions[1] ? -1 : 1
    }
    for parameters: [CELType] in [[.string], [.string, .bool]] {
      add("isSemver", parameters, .bool, cost: Self.traversalCost) { .bool(parse($0) != nil) }
      add("semver", parameters, type, cost: Self.traversalCost, resultSize: .likeFirst) {
        arguments throws(CELRuntimeError) in
        guard let version = parse(arguments) else {
          throw .failed("\(GoText.quoted(arguments.text(0).truncated())) is not a semantic version")
        }
        return .opaque(version)
      }
    }
    for (index, name) in [".major", ".minor", ".patch"].enumerated() {
      add(name, [type], .int) { .int($0.opaque(0, SemanticVersion.self).numbers[index]) }
    }
    add(".isLessThan", [type, type], .bool) { .bool(order($0) < 0) }
    add(".isGreaterThan", [type, type], .bool) { .bool(order($0) > 0) }
    add(".compareTo", [type, type], .int) { .int(order($0)) }
  }
}
