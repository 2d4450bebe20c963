import JSON
import KubeClientCore

/// A command that checks whether a container is healthy. The defaults are Docker's.
public struct ComposeHealthCheck: Hashable, Sendable {
  let command: [String]
  public let intervalSeconds: Int
  public let timeoutSeconds: Int
  public let retries: Int
  public let startPeriodSeconds: Int

  /// Combines a service's `healthcheck` with the `Healthcheck` of its image's configuration.
  /// Returns nil if the check is disabled, or names no command.
  init?(of service: ComposeField, image: JSONValue = .null) throws(ComposeFinding) {
    let field = service["healthcheck"] ?? service.withValue([:])
    let inherited = image.at("Test").elements.isEmpty ? nil : field.withValue(image.at("Test"))
    guard try field["disable"]?.boolean() != true, let test = field["test"] ?? inherited else {
      return nil
    }
    let words = (test.scalar?.string == nil ? [] : ["CMD-SHELL"]) + (try test.stringList())
    switch words.first {
    case "NONE": return nil
    case "CMD" where words.count > 1: command = Array(words.dropFirst())
    case "CMD-SHELL": command = ["/bin/sh", "-c"] + words.dropFirst()
    default:
      throw test.unexpectedValueError("a string, or a list that begins with CMD, CMD-SHELL or NONE")
    }
    func imageSetting(_ name: String, unit: Int64 = 1_000_000_000) -> Int? {
      image[name]?.int64.flatMap { $0 > 0 ? Int(min(($0 - 1) / unit + 1, 1_000_000)) : nil }
    }
    intervalSeconds = max(1, try field["interval"]?.seconds() ?? imageSetting("Interval") ?? 30)
    timeoutSeconds = max(1, try field["timeout"]?.seconds() ?? imageSetting("Timeout") ?? 30)
    retries = max(
      1, try field["retries"]?.integer(in: 0...1_000_000) ?? imageSetting("Retries", unit: 1) ?? 3)
    startPeriodSeconds = try field["start_period"]?.seconds() ?? imageSetting("StartPeriod") ?? 0
  }

  /// The time after which Docker would report a container that never passed as unhealthy.
  public var deadlineSeconds: Int {
    startPeriodSeconds + retries * (intervalSeconds + timeoutSeconds)
  }
}
