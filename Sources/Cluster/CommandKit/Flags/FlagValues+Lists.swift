public import Base
public import ClusterCore
public import NodeAgentCore

extension FlagValues {
  /// Returns the items of a repeated flag. Each occurrence may be a comma-separated list.
  public func listValue(_ name: String) -> [String] {
    repeatedValues(name).flatMap { $0.split(byte: ",").map(String.init) }
  }

  public func runtime() throws(InvalidFlagError) -> RuntimeClass? {
    guard isGiven("runtime") else { return nil }
    guard let runtime = RuntimeClass(rawValue: text("runtime")) else {
      throw InvalidFlagError("--runtime: must be \"containers\" or \"process\"")
    }
    return runtime
  }
}
