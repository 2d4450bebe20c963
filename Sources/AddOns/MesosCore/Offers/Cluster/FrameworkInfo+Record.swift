import JSON

/// Converts a framework's properties to and from the data of the ConfigMap that stores them.
extension FrameworkInfo {
  /// Returns nil if the data has another version or is invalid.
  init?(recordData data: JSONValue) {
    guard data["version"] == "1", let name = data["name"]?.string, let user = data["user"]?.string,
      let role = data["role"]?.string, let seconds = UInt32(data["failoverSeconds"]?.string ?? "")
    else { return nil }
    self.init(name: name, user: user, role: role, failoverSeconds: Int64(seconds))
  }

  var configMapData: JSONValue {
    [
      "version": "1", "name": .string(name), "user": .string(user), "role": .string(role),
      "failoverSeconds": .string("\(failoverSeconds)"),
    ]
  }
}
