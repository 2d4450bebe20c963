/// A deliberate bug that the simulator must find.
///
/// A bug is selected in the configuration of one instance, so tests that run in parallel do not
/// affect each other.
public protocol PlantableBug: CaseIterable, Equatable, Sendable {}

/// Whether this build can activate planted bugs. Ordinary release builds cannot.
///
/// With `@_transparent`, the compiler would warn that the code of each bug is never executed.
@inlinable @inline(__always) public var buildHasPlantedBugs: Bool {
  #if PLANTED_BUGS
    true
  #else
    false
  #endif
}

extension Optional where Wrapped: PlantableBug {
  /// Whether `bug` is selected. Unlike `==`, it is a constant false in ordinary release builds.
  @inlinable @inline(__always) public func `is`(_ bug: Wrapped) -> Bool {
    guard buildHasPlantedBugs, let self else { return false }
    return self == bug
  }
}
