import Base
public import JSON
public import Objects
public import ReconcilerKit

/// Kubernetes' ServiceAccount admission. A new pod must use an existing service account, and gets a
/// token that the node refreshes, and the account's image pull secrets.
enum ServiceAccountAdmission {
  private static let mountPath = "/var/run/secrets/kubernetes.io/serviceaccount"
  private static let volumePrefix = "kube-api-access-"
  private static let enforceAnnotation = "kubernetes.io/enforce-mountable-secrets"
  /// One hour plus seven seconds, the value by which Kubernetes recognizes its own default tokens.
  private static let tokenSeconds: Int64 = 3607
  private static let fileMode: Int64 = 0o644

  static func newPod(
    _ pod: inout JSONObject, in view: ClusterView, _ random: inout PRNG
  ) -> Rejection? {
    let meta = pod["metadata"]
    guard meta?["annotations"]?["kubernetes.io/config.mirror"] == nil else { return nil }
    let given = pod["spec"]?["serviceAccountName"]?.string ?? ""
    let name = given.isEmpty ? "default" : given
    let namespace = meta?["namespace"]?.string ?? ""
    let key = ObjectKey(.serviceAccount, namespace: namespace, name: name)
    guard let account = view[key] else {
      return .forbidden(
        .pod, name: meta?["name"]?.string ?? "",
        reason: "error looking up service account \(namespace)/\(name): "
          + "serviceaccount \"\(name)\" not found")
    }
    let controller = meta?["ownerReferences"]?.array?.first { $0["controller"] == true }
    pod.edit("spec") { spec in
      spec["serviceAccountName"] = .string(name)
      spec["serviceAccount"] = .string(name)
      if spec["automountServiceAccountToken"]?.bool
        ?? account.json["automountServiceAccountToken"]?.bool ?? true
      {
        mountToken(in: &spec, controller: controller?["uid"]?.string, &random)
      }
      if (spec["imagePullSecrets"]?.array ?? []).isEmpty,
        let secrets = account.json["imagePullSecrets"]?.array, !secrets.isEmpty
      {
        spec["imagePullSecrets"] = .array(secrets)
      }
    }
    return nil
  }

  /// Rejects a Secret that the pod newly uses, if its account enforces a list that does not include
  /// it.
  static func checkSecrets(
    of pod: JSONObject, replacing old: JSONObject?, in view: ClusterView
  ) throws(Rejection) {
    let meta = pod["metadata"]
    // A pod that claims to be a mirror pod gets no default account.
    let name = pod["spec"]?["serviceAccountName"]?.string ?? "default"
    guard let key = PodSources.key(.serviceAccount, name, in: meta?["namespace"]?.string ?? ""),
      let account = view[key], let enforced = account.meta.annotations[enforceAnnotation],
      ["1", "t", "true"].contains(enforced.lowercased())
    else { return }
    for (list, secrets) in [("secrets", mountedSecrets), ("imagePullSecrets", pullSecrets)] {
      let allowed = (account.json[list]?.array ?? []).compactMap { $0["name"]?.string }
      let added = secrets(pod).subtracting(old.map(secrets) ?? [])
      guard let secret = added.subtracting(allowed).min() else { continue }
      throw .forbidden(
        .pod, name: meta?["name"]?.string ?? "",
        reason: "secret \"\(secret)\" is not allowed because service account \(name) has the "
          + "annotation \(enforceAnnotation) and does not list it in \(list)")
    }
  }

  /// The Secrets that a pod's containers can read.
  private static func mountedSecrets(of pod: JSONObject) -> Set<String> {
    var pod = pod
    pod.edit("spec") { $0["imagePullSecrets"] = nil }
    return PodReferences(of: CoreV1.Pod(pod)).secrets
  }

  private static func pullSecrets(of pod: JSONObject) -> Set<String> {
    Set((pod["spec"]?["imagePullSecrets"]?.array ?? []).compactMap { $0["name"]?.string })
  }

  /// Mounts the token in every container that has no other volume at the token's path.
  private static func mountToken(
    in spec: inout JSONObject, controller: String?, _ random: inout PRNG
  ) {
    let volumes = spec["volumes"]?.array ?? []
    let existing = volumes.compactMap { $0["name"]?.string }.first { $0.hasPrefix(volumePrefix) }
    var name = existing ?? ObjectNames.generated(volumePrefix, &random)
    if existing == nil, let controller {
      // With the same name, the pods of a controller have identical containers, which caches can
      // share.
      var seeded = PRNG(seed: UInt64(CRC32C.checksum(Bytes(controller))))
      name = ObjectNames.generated(volumePrefix, &seeded)
    }
    var isMounted = false
    for list in ["initContainers", "containers"] {
      guard var containers = spec[list]?.array else { continue }
      for index in containers.indices {
        guard var container = containers[index].object else { continue }
        let mounts = container["volumeMounts"]?.array ?? []
        guard !mounts.contains(where: { $0["mountPath"]?.string == mountPath }) else { continue }
        container["volumeMounts"] = .array(
          mounts + [
            ["name": .string(name), "readOnly": true, "mountPath": .string(mountPath)]
          ])
        containers[index] = .object(container)
        isMounted = true
      }
      spec[list] = .array(containers)
    }
    if isMounted, existing == nil { spec["volumes"] = .array(volumes + [volume(name)]) }
  }

  private static func volume(_ name: String) -> JSONValue {
    let token: JSONValue = ["expirationSeconds": .number(tokenSeconds), "path": "token"]
    let certificates: JSONValue = [
      "name": .string(PodSources.rootCertificates), "items": [["key": "ca.crt", "path": "ca.crt"]],
    ]
    let field: JSONValue = ["apiVersion": "v1", "fieldPath": "metadata.namespace"]
    return [
      "name": .string(name),
      "projected": [
        "sources": [
          ["serviceAccountToken": token], ["configMap": certificates],
          ["downwardAPI": ["items": [["path": "namespace", "fieldRef": field]]]],
        ], "defaultMode": .number(fileMode),
      ],
    ]
  }
}

extension ObjectRegistry {
  /// How long a new pod waits for the service account of a new namespace, as in Kubernetes'
  /// admission.
  public static let accountWait = Duration.milliseconds(1500)

  /// Returns the `default` service account if a new pod needs it and its namespace does not have it
  /// yet.
  public func awaitedAccount(
    of object: JSONObject, _ kind: Kind, in namespace: String, _ view: ClusterView
  ) -> ObjectKey? {
    guard hasServiceAccounts, kind == .pod, view[ObjectKey(.namespace, name: namespace)] != nil
    else { return nil }
    let given = object["spec"]?["serviceAccountName"]?.string ?? ""
    guard given.isEmpty || given == "default" else { return nil }
    let key = ObjectKey(.serviceAccount, namespace: namespace, name: "default")
    return view[key] == nil ? key : nil
  }
}
