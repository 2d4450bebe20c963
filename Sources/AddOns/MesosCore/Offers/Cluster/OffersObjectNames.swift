import KubeClientCore

/// The namespaces, labels and other names that the add-on `offers` uses.
public enum OffersObjectNames {
  /// The namespace of the frameworks' ConfigMaps and of the pods that reserve capacity for offers.
  /// Frameworks have no permissions in it.
  public static let ownNamespace = "keelson-offers"
  public static let taskNamespace = "mesos"
  public static let offerPriorityClass = "mesos-offer"
  public static let taskPriorityClass = "mesos-task"

  static let frameworkLabel = "keelson.dev/framework"
  static let taskAnnotation = "keelson.dev/task"
}

extension WatchedCollection {
  static let nodes = Self("v1", "Node")
  static let pods = Self("v1", "Pod")
  static let namespaces = Self("v1", "Namespace")
  static let records = Self(
    "v1", "ConfigMap", namespace: OffersObjectNames.ownNamespace,
    label: OffersObjectNames.frameworkLabel)
}
