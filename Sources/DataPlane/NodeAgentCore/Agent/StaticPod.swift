public import Base
import JSON
import Objects

/// A pod that a node runs from a manifest file on its host, with or without a control plane.
public struct StaticPod: Hashable, Sendable {
  /// Derived from the manifest, so a changed manifest defines a new pod.
  public let uid: String
  /// The pod in the format of a desired pod in the store.
  let value: Bytes

  public struct ManifestError: Error, Hashable, Sendable {
    public let message: String
  }

  private static let prefix = "static-"
  private static let volumeKinds: Set = ["name", "hostPath", "emptyDir", "downwardAPI", "image"]

  /// Parses a manifest in YAML or JSON. `digest` returns 16 hexadecimal digits of a hash.
  public init(manifest: Bytes, node: String, digest: (Bytes) -> String) throws(ManifestError) {
    let document = try Self.parsePod(in: manifest)
    let pod = CoreV1.Pod(value: document)
    let (name, namespace) = ("\(pod.metadata.name)-\(node)", pod.metadata.namespaceOrDefault)
    guard !pod.metadata.name.isEmpty, NodeStoreKeys.isValidNodeName(name) else {
      throw ManifestError(message: "metadata.name: expected lowercase letters, digits and '-'")
    }
    guard !pod.spec.containers.isEmpty else {
      throw ManifestError(message: "spec.containers: expected at least one container")
    }
    try Self.checkNoAPIReferences(of: pod.spec, in: namespace)
    let uid =
      Self.prefix + digest(Bytes("\(namespace)/\(name)")) + "-" + digest(Bytes(document.text()))
    var desired = CoreV1.Pod { ($0.apiVersion, $0.kind) = ("v1", "Pod") }
    desired.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace, $0.uid) = (name, namespace, uid)
      ($0.labels, $0.annotations) = (pod.metadata.labels, pod.metadata.annotations)
    }
    desired.spec = pod.spec
    desired.spec.nodeName = node
    (self.uid, value) = (uid, desired.json.bytes)
  }

  static func isStatic(_ uid: String) -> Bool { uid.hasPrefix(prefix) }

  /// Whether two UIDs belong to versions of the same pod.
  public static func haveSamePodName(_ first: String, _ second: String) -> Bool {
    first.split(byte: "-").prefix(2) == second.split(byte: "-").prefix(2)
  }

  private static func parsePod(in manifest: Bytes) throws(ManifestError) -> JSONValue {
    let values: [JSONValue]
    do throws(YAMLError) {
      values = try YAMLDocument.documents(in: manifest).map(\.value).filter { !$0.isNull }
    } catch {
      throw ManifestError(message: "\(error)")
    }
    guard values.count == 1, values[0]["kind"] == "Pod" else {
      throw ManifestError(message: "expected exactly one document of kind Pod")
    }
    return values[0]
  }

  private static func checkNoAPIReferences(of spec: CoreV1.PodSpec, in namespace: String)
    throws(ManifestError)
  {
    guard spec.volumes.flatMap(\.json.members).allSatisfy({ volumeKinds.contains($0.name) }),
      spec.serviceAccountName.isEmpty, spec.serviceAccount.isEmpty,
      PodConfigSources.allSourceKeys(of: spec, in: namespace).isEmpty
    else {
      throw ManifestError(
        message: "a static pod cannot use ConfigMaps, Secrets, PVCs or service accounts: provide "
          + "files with a hostPath volume")
    }
  }
}
