import Base
import Objects
import ReconcilerKit

/// Classifies resource names (pkg/apis/core/helper).
enum ResourceNames {
  private static let container = ["cpu", "memory", "ephemeral-storage"]
  private static let standard: Set<String> = [
    "cpu", "memory", "ephemeral-storage", "requests.cpu", "requests.memory",
    "requests.ephemeral-storage", "limits.cpu", "limits.memory", "limits.ephemeral-storage",
    "pods", "resourcequotas", "services", "replicationcontrollers", "secrets", "configmaps",
    "persistentvolumeclaims", "storage", "requests.storage", "services.nodeports",
    "services.loadbalancers",
  ]

  static func isHugePages(_ name: String) -> Bool { name.hasPrefix("hugepages-") }

  /// Whether containers may request the resource without a domain prefix.
  static func isStandardForContainers(_ name: String) -> Bool {
    container.contains(name) || isHugePages(name)
  }

  static func isStandard(_ name: String) -> Bool {
    standard.contains(name) || isHugePages(name) || name.hasPrefix("requests.hugepages-")
  }

  /// Whether a ResourceQuota may limit the resource without a domain prefix.
  static func isStandardForQuota(_ name: String) -> Bool {
    standard.contains(name) && name != "storage" || name.hasPrefix("requests.hugepages-")
      || isHugePages(name) || name.hasPrefix("count/")
  }

  static func isQualified(_ name: String) -> Bool { name.utf8.contains(UInt8(ascii: "/")) }

  /// Whether Kubernetes defines the resource, rather than a device plugin.
  static func isNative(_ name: String) -> Bool {
    !isQualified(name) || name.contains("kubernetes.io/")
  }

  /// Whether a device plugin or a DeviceClass can provide the resource.
  static func isExtended(_ name: String) -> Bool {
    !isNative(name) || name.hasPrefix(bytes: ExtendedResourceClasses.implicitPrefix)
  }

  /// Whether the name is valid for an extended resource. A ResourceQuota must be able to name it
  /// with the prefix `requests.`.
  static func isValidExtended(_ name: String) -> Bool {
    !isNative(name) && !name.hasPrefix(bytes: "requests.")
      && NameSyntax.validateQualifiedName("requests." + name).isEmpty
  }

  static func mayOvercommit(_ name: String) -> Bool { isNative(name) && !isHugePages(name) }

  static func isInteger(_ name: String) -> Bool {
    !isNative(name) || name == "pods"
  }
}
