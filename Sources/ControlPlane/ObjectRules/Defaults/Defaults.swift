public import JSON
import Objects

/// The default values that the registry sets for missing fields (Kubernetes' defaulting).
public enum Defaults {
  public static func defaultPod(_ object: inout JSONObject) {
    ConstantDefaults.pod.apply(to: &object)
    editMember("spec", of: &object, defaultPodSpec)
    PodDefaults.applyPodOnlyDefaults(&object[as: CoreV1.Pod.self])
  }

  static func defaultDeployment(_ object: inout JSONObject) {
    ConstantDefaults.deployment.apply(to: &object)
    defaultRollingUpdate("strategy", of: &object, ConstantDefaults.rollingUpdate)
    defaultTemplate(of: &object)
  }

  static func defaultReplicaSet(_ object: inout JSONObject) {
    ConstantDefaults.replicaSet.apply(to: &object)
    defaultTemplate(of: &object)
  }

  /// Edits a member that is an object. If `body` changes nothing, returns false and copies nothing.
  @discardableResult static func editMember(
    _ name: String, of object: inout JSONObject, _ body: (inout JSONObject) -> Bool
  ) -> Bool {
    guard case .object(var nested)? = object[name], body(&nested) else { return false }
    object[name] = .object(nested)
    return true
  }

  static func defaultPodSpec(_ spec: inout JSONObject) -> Bool {
    // Computed defaults come first, so that the constant defaults apply to the fields that they
    // add.
    let before = spec
    PodDefaults.applyToSpec(&spec[as: CoreV1.PodSpec.self])
    return ConstantDefaults.podSpec.apply(to: &spec) || spec != before
  }

  static func defaultTemplate(of object: inout JSONObject) {
    editMember("spec", of: &object, defaultTemplateInSpec)
  }

  static func defaultTemplateInSpec(_ spec: inout JSONObject) -> Bool {
    editMember("template", of: &spec) { template in
      editMember("spec", of: &template, defaultPodSpec)
    }
  }

  /// Adds the label with which selectors can match a namespace by name (NamespaceDefaultLabelName).
  public static func addNamespaceNameLabel(_ object: inout JSONObject) {
    let label = "kubernetes.io/metadata.name"
    guard let name = object["metadata"]?["name"]?.string, object.metadata.labels[label] != name
    else { return }
    object.metadata.labels[label] = name
  }

  /// Makes `podCIDR` equal to the first of `podCIDRs`. If both are set and differ, `podCIDR` takes
  /// precedence.
  static func syncPodCIDRs(of node: inout CoreV1.Node) {
    let (network, first) = (node.spec.podCIDR, node.spec.podCIDRs.first ?? "")
    guard network != first else { return }
    if network.isEmpty { node.spec.podCIDR = first } else { node.spec.podCIDRs = [network] }
  }

  /// Fills in the status that a node reports when it registers. Missing fields get empty values.
  static func defaultNodeStatus(_ object: inout JSONObject) {
    object.editMember("status") { status in
      for field in ["capacity", "allocatable"] {
        editMember(field, of: &status, QuantityCanonicalizer.canonicalize)
      }
      if status["allocatable"]?.object == nil, let capacity = status["capacity"] {
        status["allocatable"] = capacity
      }
    }
    ConstantDefaults.node.apply(to: &object)
  }
}
