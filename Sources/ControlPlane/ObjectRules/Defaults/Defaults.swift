public import JSON
import Objects

/// The default values that the registry sets for missing fields (Kubernetes' defaulting).
public enum Defaults {
  public static func pod(_ object: inout JSONObject) {
    DefaultRows.pod.apply(to: &object)
    edit("spec", of: &object, podSpec)
    PodDefaults.applyPodOnlyDefaults(&object[as: CoreV1.Pod.self])
  }

  static func deployment(_ object: inout JSONObject) {
    DefaultRows.deployment.apply(to: &object)
    edit("spec", of: &object) { spec in
      edit("strategy", of: &spec) { strategy in
        strategy["type"] == "RollingUpdate" && DefaultRows.rollingUpdate.apply(to: &strategy)
      }
    }
    template(of: &object)
  }

  static func replicaSet(_ object: inout JSONObject) {
    DefaultRows.replicaSet.apply(to: &object)
    template(of: &object)
  }

  /// Edits a member that is an object. If `body` changes nothing, returns false and copies nothing.
  @discardableResult
  static func edit(
    _ name: String, of object: inout JSONObject, _ body: (inout JSONObject) -> Bool
  ) -> Bool {
    guard case .object(var nested)? = object[name], body(&nested) else { return false }
    object[name] = .object(nested)
    return true
  }

  static func podSpec(_ spec: inout JSONObject) -> Bool {
    // Computed defaults come first, so that the constant defaults apply to the fields that they
    // add.
    let before = spec
    PodDefaults.applyToSpec(&spec[as: CoreV1.PodSpec.self])
    return DefaultRows.podSpec.apply(to: &spec) || spec != before
  }

  static func template(of object: inout JSONObject) {
    edit("spec", of: &object, templateOfSpec)
  }

  static func templateOfSpec(_ spec: inout JSONObject) -> Bool {
    edit("template", of: &spec) { template in edit("spec", of: &template, podSpec) }
  }

  /// Adds the label with which selectors can match a namespace by name (NamespaceDefaultLabelName).
  public static func namespaceLabel(_ object: inout JSONObject) {
    let label = "kubernetes.io/metadata.name"
    guard let name = object["metadata"]?["name"]?.string, object.metadata.labels[label] != name
    else { return }
    object.metadata.labels[label] = name
  }

  /// Makes `podCIDR` the first of `podCIDRs`. If they differ, `podCIDR` applies.
  static func syncPodCIDRs(of node: inout CoreV1.Node) {
    let (network, first) = (node.spec.podCIDR, node.spec.podCIDRs.first ?? "")
    guard network != first else { return }
    if network.isEmpty { node.spec.podCIDR = first } else { node.spec.podCIDRs = [network] }
  }

  /// Fills in the status that a node reports when it registers. Missing fields get empty values.
  static func nodeStatus(_ object: inout JSONObject) {
    object.edit("status") { status in
      for field in ["capacity", "allocatable"] {
        edit(field, of: &status, Quantities.canonicalize)
      }
      if status["allocatable"]?.object == nil, let capacity = status["capacity"] {
        status["allocatable"] = capacity
      }
    }
    DefaultRows.node.apply(to: &object)
  }
}
