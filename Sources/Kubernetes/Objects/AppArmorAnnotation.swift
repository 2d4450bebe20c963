import Base
public import JSON

/// The deprecated pod annotation that selects the AppArmor profile of one container.
public enum AppArmorAnnotation {
  /// The annotation's name is this prefix followed by the container's name.
  public static let prefix = "container.apparmor.security.beta.kubernetes.io/"

  /// The `appArmorProfile` that a value stands for, or nil if the value is empty or invalid.
  public static func profile(_ value: String) -> JSONValue? {
    if value == "unconfined" { return ["type": "Unconfined"] }
    if value == "runtime/default" { return ["type": "RuntimeDefault"] }
    return value.removingPrefix("localhost/").map {
      ["type": "Localhost", "localhostProfile": .string($0)]
    }
  }

  public static func profile(of container: JSONValue, in annotations: JSONValue?) -> JSONValue? {
    annotations?[prefix + (container["name"]?.string ?? "")]?.string.flatMap(profile)
  }
}
