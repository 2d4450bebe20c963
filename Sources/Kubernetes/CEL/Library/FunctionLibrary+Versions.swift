import JSON
import Base

extension FunctionLibrary {
  mutating func addSemverFunctions() {
    let type = SemanticVersion.type
    @Sendable func parseVersion(_ arguments: FunctionArguments) -> SemanticVersion? {
      let normalizes = arguments.values.count > 1 && arguments[1].equals(.bool(true))
      return SemanticVersion(arguments.stringValue(0), normalizing: normalizes)
    }
    @Sendable func compareVersions(_ arguments: FunctionArguments) -> Int64 {
      let versions = (0...1).map { arguments.opaqueValue($0, SemanticVersion.self) }
      return versions[0] == versions[1] ? 0 : versions[0] < versions[1] ? -1 : 1
    }
    for parameters: [CELType] in [[.string], [.string, .bool]] {
      addFunction("isSemver", parameters, .bool, cost: Self.traversalCost) {
        .bool(parseVersion($0) != nil)
      }
      addFunction("semver", parameters, type, cost: Self.traversalCost, resultSize: .likeFirst) {
        arguments throws(CELRuntimeError) in
        guard let version = parseVersion(arguments) else {
          throw .failed(
            "\(GoStringFormatting.quoted(arguments.stringValue(0).truncated())) is not a semantic version"
          )
        }
        return .opaque(version)
      }
    }
    for (index, name) in [".major", ".minor", ".patch"].enumerated() {
      addFunction(name, [type], .int) {
        .int($0.opaqueValue(0, SemanticVersion.self).numbers[index])
      }
    }
    addFunction(".isLessThan", [type, type], .bool) { .bool(compareVersions($0) < 0) }
    addFunction(".isGreaterThan", [type, type], .bool) { .bool(compareVersions($0) > 0) }
    addFunction(".compareTo", [type, type], .int) { .int(compareVersions($0)) }
  }
}
