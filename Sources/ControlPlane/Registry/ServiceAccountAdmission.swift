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

  static func admitNewPod(
    _ pod: inout CoreV1.Pod, in view: ClusterView, _ random: inout PRNG
  ) -> WriteRejection? {
    let meta = pod.metadata
    guard meta.annotations["kubernetes.io/config.mirror"] == nil else { return nil }
    let given = pod.spec.serviceAccountName
    let name = given.isEmpty ? "default" : given
    let key = ObjectKey(.serviceAccount, namespace: meta.namespace, name: name)
    guard let account = view[key].map({ CoreV1.ServiceAccount($0) }) else {
      return .forbidden(
        .pod, name: meta.name,
        reason: "error looking up service account \(meta.namespace)/\(name): "
          + "serviceaccount \"\(name)\" not found")
    }
    var spec = pod.spec
    (spec.serviceAccountName, spec.serviceAccount) = (name, name)
    if spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true {
      let controller = meta.ownerReferences.first { $0.controller == true }
      mountToken(in: &spec, controller: controller?.uid, &random)
    }
    if spec.imagePullSecrets.isEmpty { spec.imagePullSecrets = account.imagePullSecrets }
    pod.spec = spec
    return nil
  }

  /// Rejects a newly referenced Secret if the pod's service account enforces its list of mountable
  /// Secrets and does not list it.
  static func checkSecrets(
    of pod: JSONObject, replacing old: JSONObject?, in view: ClusterView
  ) throws(WriteRejection) {
    let (meta, given) = (pod.metadata, CoreV1.Pod(pod).spec.serviceAccountName)
    // A pod that claims to be a mirror pod gets no default account.
    let name = given.isEmpty ? "default" : given
    guard let key = PodConfigSources.key(.serviceAccount, name, in: meta.namespace),
      let account = view[key], let enforced = account.meta.annotations[enforceAnnotation],
      ["1", "t", "true"].contains(enforced.lowercased())
    else { return }
    let listed = CoreV1.ServiceAccount(account)
    for (list, allowed, secrets) in [
      ("secrets", listed.secrets.map(\.name), mountedSecretNames),
      ("imagePullSecrets", listed.imagePullSecrets.map(\.name), pullSecretNames),
    ] {
      let added = secrets(pod).subtracting(old.map(secrets) ?? [])
      guard let secret = added.subtracting(allowed).min() else { continue }
      throw .forbidden(
        .pod, name: meta.name,
        reason: "secret \"\(secret)\" is not allowed because service account \(name) has the "
          + "annotation \(enforceAnnotation) and does not list it in \(list)")
    }
  }

  /// The Secrets that a pod's containers can read.
  private static func mountedSecretNames(of pod: JSONObject) -> Set<String> {
    var pod = CoreV1.Pod(pod)
    pod.spec.imagePullSecrets = []
    return PodReferences(of: pod).secrets
  }

  private static func pullSecretNames(of pod: JSONObject) -> Set<String> {
    Set(CoreV1.Pod(pod).spec.imagePullSecrets.map(\.name).filter { !$0.isEmpty })
  }

  /// Mounts the token in every container that has no other volume at the token's path.
  private static func mountToken(
    in spec: inout CoreV1.PodSpec, controller: String?, _ random: inout PRNG
  ) {
    let existing = spec.volumes.map(\.name).first { $0.hasPrefix(volumePrefix) }
    var name = existing ?? ObjectNameGenerator.generateName(volumePrefix, &random)
    if existing == nil, let controller {
      // Derive the volume name from the controller, so that its pods have identical containers,
      // which caches can share.
      var seeded = PRNG(seed: UInt64(CRC32C.checksum(Bytes(controller))))
      name = ObjectNameGenerator.generateName(volumePrefix, &seeded)
    }
    var isMounted = false
    let mount = CoreV1.VolumeMount {
      ($0.name, $0.readOnly, $0.mountPath) = (name, true, mountPath)
    }
    for list in [\CoreV1.PodSpec.initContainers, \.containers] {
      spec.editEach(of: list) { container in
        guard !container.volumeMounts.contains(where: { $0.mountPath == mountPath }) else { return }
        container.volumeMounts.append(mount)
        isMounted = true
      }
    }
    if isMounted, existing == nil { spec.volumes.append(CoreV1.Volume(value: tokenVolume(name))) }
  }

  private static func tokenVolume(_ name: String) -> JSONValue {
    let token: JSONValue = ["expirationSeconds": .number(tokenSeconds), "path": "token"]
    let certificates: JSONValue = [
      "name": .string(PodConfigSources.rootCertificates),
      "items": [["key": "ca.crt", "path": "ca.crt"]],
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
  public func missingServiceAccount(
    of object: JSONObject, _ kind: Kind, in namespace: String, _ view: ClusterView
  ) -> ObjectKey? {
    guard hasServiceAccounts, kind == .pod, view[ObjectKey(.namespace, name: namespace)] != nil
    else { return nil }
    let given = CoreV1.Pod(object).spec.serviceAccountName
    guard given.isEmpty || given == "default" else { return nil }
    let key = ObjectKey(.serviceAccount, namespace: namespace, name: "default")
    return view[key] == nil ? key : nil
  }
}
