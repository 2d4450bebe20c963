/// The limits that `keelson help limits` documents.
enum MarathonLimits {
  static let appsMax = 2000
  static let groupsMax = 4000
  static let instancesMax = 10_000
  static let portsMax = 100
  static let dependenciesMax = 200
  static let idBytesMax = 253
  /// The maximum size of a deployment. It is stored as one object, and the store's limit is 1.5
  /// MiB.
  static let deploymentBytesMax = 1 << 20
  /// The number of recent deployments whose versions can be restored.
  static let deploymentsRetained = 1000
  static let invalidFieldsMax = 50
}
