import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Authorizes nodes, like kube-apiserver's Node authorizer. A node may read the objects that its
/// pods use, and write its own Node, its Lease and its pods' status.
///
/// This type uses the cache's index of pods by node; a node has at most a few hundred.
/// `NodeRestriction` checks the content of the objects that a node writes.
struct NodeAuthorizer {
  let node: String
  let view: ClusterView

  private static let rules = [
    PolicyRule(
      verbs: ["create"], groups: ["authentication.k8s.io"], resources: ["tokenreviews"]),
    PolicyRule(
      verbs: ["create"], groups: ["authorization.k8s.io"],
      resources: ["localsubjectaccessreviews", "subjectaccessreviews"]),
    PolicyRule(verbs: ["get", "list", "watch"], groups: [""], resources: ["services"]),
    PolicyRule(verbs: ["create", "patch", "update"], groups: [""], resources: ["events"]),
    PolicyRule(verbs: ["get"], groups: [""], resources: ["endpoints"]),
    PolicyRule(
      verbs: ["create", "get", "list", "watch"], groups: ["certificates.k8s.io"],
      resources: ["certificatesigningrequests"]),
    PolicyRule(
      verbs: ["get", "list", "watch"], groups: ["storage.k8s.io"], resources: ["csidrivers"]),
    PolicyRule(
      verbs: ["get", "list", "watch"], groups: ["node.k8s.io"], resources: ["runtimeclasses"]),
  ]

  /// Returns the reason for denial, which may be empty, or nil if the action is allowed. `selector`
  /// is the field selector of a list or watch.
  func denialReason(of attributes: AccessAttributes, selector: String?) -> String? {
    guard case .resource(let requested) = attributes.target else { return "" }
    let verb = attributes.verb
    switch (requested.group, requested.plural) {
    case ("", "secrets"), ("", "configmaps"):
      guard ["get", "list", "watch"].contains(verb) else {
        return "can only read resources of this type"
      }
      guard requested.subresource.isEmpty else { return "cannot read subresource" }
      guard !requested.namespace.isEmpty else {
        return "can only read namespaced object of this type"
      }
      return denialUnlessRelated(requested)
    case ("", "persistentvolumeclaims") where requested.subresource == "status":
      guard verb == "update" || verb == "patch" else {
        return "can only get/update/patch this type"
      }
      return denialUnlessRelated(requested)
    case ("", "persistentvolumeclaims"), ("", "persistentvolumes"),
      ("storage.k8s.io", "volumeattachments"):
      return denialReason(ofGet: verb, requested)
    case ("", "serviceaccounts"):
      guard verb == "create", !requested.name.isEmpty else {
        return "can only create tokens for individual service accounts"
      }
      guard requested.subresource == "token" else {
        return "can only create token subresource of serviceaccount"
      }
      return denialUnlessRelated(requested)
    case ("coordination.k8s.io", "leases"), ("storage.k8s.io", "csinodes"):
      return denialReason(ofOwn: verb, requested)
    case ("resource.k8s.io", "resourceslices"):
      let isOwn = verb == "deletecollection" && selectedNode(selector, of: .resourceSlice) == node
      return isOwn ? nil : "can only delete the collection of its own ResourceSlices"
    case ("", "nodes"): return denialReason(ofNode: verb, requested)
    case ("", "pods"): return denialReason(ofPod: verb, requested, selector: selector)
    default: return Self.rules.contains { $0.allows(attributes) } ? nil : ""
    }
  }

  // MARK: - By kind

  private func denialReason(ofGet verb: String, _ requested: AccessAttributes.ResourceAttributes)
    -> String?
  {
    guard verb == "get" else { return "can only get individual resources of this type" }
    guard requested.subresource.isEmpty else { return "cannot get subresource" }
    return denialUnlessRelated(requested)
  }

  /// Checks Leases and CSINodes, which must have the node's name. A create request has the name
  /// only in its body.
  private func denialReason(ofOwn verb: String, _ requested: AccessAttributes.ResourceAttributes)
    -> String?
  {
    let isLease = requested.plural == "leases"
    let (one, what) = isLease ? ("a node lease", "node lease") : ("a CSINode", "CSINode")
    guard ["get", "create", "update", "patch", "delete"].contains(verb) else {
      return "can only get, create, update, patch, or delete \(one)"
    }
    guard requested.subresource.isEmpty else { return "cannot authorize \(what) subresources" }
    if isLease, requested.namespace != ClusterView.nodeLeaseNamespace {
      return "can only access leases in the \"\(ClusterView.nodeLeaseNamespace)\" system namespace"
    }
    guard verb == "create" || requested.name == node else {
      return "can only access \(what) with the same name as the requesting node"
    }
    return nil
  }

  private func denialReason(ofNode verb: String, _ requested: AccessAttributes.ResourceAttributes)
    -> String?
  {
    switch (requested.subresource, verb) {
    case ("", "create"), ("", "update"), ("", "patch"), ("status", "update"), ("status", "patch"):
      return nil
    case ("", "get"), ("", "list"), ("", "watch"):
      if requested.name == node { return nil }
      return requested.name.isEmpty
        ? "node '\(node)' cannot read all nodes, only its own Node object"
        : "node '\(node)' cannot read '\(requested.name)', only its own Node object"
    default: return ""
    }
  }

  private func denialReason(
    ofPod verb: String, _ requested: AccessAttributes.ResourceAttributes, selector: String?
  ) -> String? {
    switch (requested.subresource, verb) {
    case ("", "get"): return denialReason(ofGet: verb, requested)
    case ("", "list"), ("", "watch"):
      if selectedNode(selector) == node { return nil }
      guard !requested.name.isEmpty else {
        return "can only list/watch pods with spec.nodeName field selector"
      }
      return denialUnlessRelated(requested)
    case ("", "create"), ("", "delete"), ("status", "update"), ("status", "patch"),
      ("eviction", "create"):
      return nil
    default: return ""
    }
  }

  private func selectedNode(_ selector: String?, of kind: Kind = .pod) -> String? {
    guard let selector else { return nil }
    return try? FieldSelector(parsing: selector, of: kind).requiredValue("spec.nodeName", of: kind)
  }

  // MARK: - Objects that the node's pods use

  private func denialUnlessRelated(_ requested: AccessAttributes.ResourceAttributes) -> String? {
    guard !requested.name.isEmpty else { return "No Object name found" }
    if isRelatedToNode(requested) { return nil }
    return "no relationship found between node '\(node)' and this object"
  }

  private func isRelatedToNode(_ requested: AccessAttributes.ResourceAttributes) -> Bool {
    switch requested.plural {
    case "pods":
      let key = ObjectKey(.pod, namespace: requested.namespace, name: requested.name)
      return view[key]?.pod?.node == node
    case "volumeattachments":
      let attachment = view[ObjectKey(.volumeAttachment, name: requested.name)]
      return attachment.map(StorageV1.VolumeAttachment.init)?.spec.nodeName == node
    case "persistentvolumes":
      let volume = view[ObjectKey(.persistentVolume, name: requested.name)]
      guard let claim = volume.map(CoreV1.PersistentVolume.init)?.spec.claimRef, !claim.name.isEmpty
      else { return false }
      return hasMatchingPod(in: claim.namespace) { $0.claims.contains(claim.name) }
    case "secrets":
      return hasMatchingPod(in: requested.namespace) { $0.secrets.contains(requested.name) }
        || volumes.contains {
          VolumeSecrets.isReferenced(requested.namespace, requested.name, in: $0)
        }
    case "configmaps":
      return hasMatchingPod(in: requested.namespace) { $0.configMaps.contains(requested.name) }
    case "persistentvolumeclaims":
      return hasMatchingPod(in: requested.namespace) { $0.claims.contains(requested.name) }
    case "serviceaccounts":
      return hasMatchingPod(in: requested.namespace) { $0.serviceAccount == requested.name }
    default: return false
    }
  }

  /// The node's pods, without mirror pods: the node creates those itself, so their references grant
  /// nothing.
  private var pods: [StoredObject] {
    view.pods(onNode: node).filter { $0.meta.annotations[NodeRestriction.mirrorKey] == nil }
  }

  private func hasMatchingPod(in namespace: String, _ body: (PodReferences) -> Bool) -> Bool {
    guard !namespace.isEmpty else { return false }
    return pods.contains {
      $0.meta.namespace == namespace && body(PodReferences(of: CoreV1.Pod($0)))
    }
  }

  /// The PersistentVolumes that are bound to the claims of the node's pods.
  private var volumes: [CoreV1.PersistentVolume] {
    pods.flatMap { pod in
      PodReferences.claimNames(of: CoreV1.Pod(pod)).sorted().compactMap {
        name -> CoreV1.PersistentVolume? in
        let namespace = pod.meta.namespace
        let claim = view[ObjectKey(.persistentVolumeClaim, namespace: namespace, name: name)]
        guard let volume = claim.map(CoreV1.PersistentVolumeClaim.init)?.spec.volumeName,
          !volume.isEmpty,
          let found = view[ObjectKey(.persistentVolume, name: volume)].map(
            CoreV1.PersistentVolume.init), let reference = found.spec.claimRef,
          reference.namespace == namespace, reference.name == name
        else { return nil }
        return found
      }
    }
  }
}

/// The secrets that a volume's driver receives on a node (persistentvolume VisitPVSecretNames).
enum VolumeSecrets {
  static func isReferenced(_ namespace: String, _ name: String, in volume: CoreV1.PersistentVolume)
    -> Bool
  {
    let spec = volume.spec
    let claimNamespace = spec.claimRef?.namespace ?? ""
    let csi = spec.csi ?? .empty
    let references =
      PodReferences.driversBySecret.map { spec.json[$0]?["secretRef"] }
      + [csi.nodeExpandSecretRef, csi.nodePublishSecretRef, csi.nodeStageSecretRef].map {
        $0?.value
      }
    let isNamed = references.contains { reference in
      reference?["name"]?.string == name
        && (reference?["namespace"]?.string ?? claimNamespace) == namespace
    }
    let file = spec.azureFile
    return isNamed
      || file?["secretName"]?.string == name
        && (file?["secretNamespace"]?.string ?? claimNamespace) == namespace
  }
}

extension UserInfo {
  /// The name of the node that this user represents (auth/nodeidentifier), or nil for any other
  /// user.
  var node: String? {
    guard groups.contains("system:nodes"), let node = name.removingPrefix("system:node:") else {
      return nil
    }
    return node.isEmpty ? nil : node
  }
}
