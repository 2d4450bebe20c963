public import Base
import JSON

/// A seccomp profile in the format of the OCI runtime specification. As in Docker and Podman, a
/// rule can depend on the architecture and on the container's capabilities.
public struct SeccompProfile: Sendable {
  var members: JSONObject

  /// `path` is used only in error messages.
  public init(_ bytes: Bytes, path: String) throws(HostOperationError) {
    let value = try JSONValue(parsing: bytes) {
      HostOperationError("the seccomp profile \(path) is not valid JSON: \($0)")
    }
    // runc would treat a profile without a default action as no profile.
    guard let members = value.object, members["defaultAction"]?.string?.isEmpty == false else {
      throw HostOperationError("the seccomp profile \(path) has no defaultAction")
    }
    self.members = members
  }

  /// Returns the value of `linux.seccomp`. `archMap` is dropped, so only the native architecture
  /// remains: compiling the filter for the others costs 20 ms for each start.
  func json(architecture: String, capabilities: Capabilities) -> JSONValue {
    var profile = members
    profile["archMap"] = .none
    guard let rules = members["syscalls"]?.array else { return .object(profile) }
    profile["syscalls"] = .array(
      rules.filter { Self.ruleApplies($0, architecture, capabilities) }.map { rule in
        .objectOmittingNils([
          "names": rule["names"] ?? rule["name"].map { .array([$0]) }, "action": rule["action"],
          "errnoRet": rule["errnoRet"], "args": rule["args"],
        ])
      })
    return .object(profile)
  }

  private static func ruleApplies(
    _ rule: JSONValue, _ architecture: String, _ capabilities: Capabilities
  ) -> Bool {
    func conditionValues(_ side: String, _ name: String) -> [String] {
      rule[side]?[name]?.stringElements ?? []
    }
    let architectures = conditionValues("includes", "arches")
    return (architectures.isEmpty || architectures.contains(architecture))
      && !conditionValues("excludes", "arches").contains(architecture)
      && conditionValues("includes", "caps").allSatisfy(capabilities.containsCapability)
      && !conditionValues("excludes", "caps").contains(where: capabilities.containsCapability)
  }
}
