import Base
public import JSON
public import KubeClientCore
import Objects

/// The image with git, buildah and curl, and the information that Jobs need to run it.
///
/// The add-on `pipelines` publishes it in a ConfigMap that every user may read.
public struct BuildToolsImage: Hashable, Sendable {
  let image: String
  let nodes: [String]
  /// The URL of a mirror from which builds pull Docker Hub images.
  let mirror: String?
  /// The name of the Keelson executable in the image. Stored format: the ConfigMap may lack it.
  public let program: String?

  public static let outdated =
    "the pipelines add-on is out of date; run: keelson addon enable pipelines"

  public static let namespace = "keelson-pipelines"
  public static let objectReference = APIObjectReference(
    "v1", "ConfigMap", namespace: namespace, name: "toolbox")
  /// The host name of the Service through which Jobs reach the registry.
  public static let gateway = "gateway.\(namespace).svc"
  /// The label on all Jobs and pods that run this image. Its value is a step, such as `build`.
  public static let label = "keelson.dev/pipeline-step"

  public init(image: String, nodes: [String], mirror: String?, program: String?) {
    self.program = program
    self.image = image
    self.nodes = nodes
    self.mirror = mirror
  }

  /// Reads the published ConfigMap. Returns nil if its format version is not supported.
  public init?(configMap: JSONValue) {
    let data = configMap.at("data")
    guard data["format"] == "1", let image = data["image"]?.string,
      let nodes = data["nodes"]?.string?.split(byte: ",")
    else { return nil }
    self.init(
      image: image, nodes: nodes.map(String.init), mirror: data["mirror"]?.string,
      program: data["program"]?.string)
  }

  /// Returns the address of the claim for a namespace's build cache. The name depends on the
  /// add-on's host, because the volume cannot move to another host.
  public func cacheClaim(in namespace: String) -> APIObjectReference {
    let host = String(CRC32C.checksum(Bytes(nodes.first ?? "")), radix: 16)
    return APIObjectReference(
      "v1", "PersistentVolumeClaim", namespace: namespace, name: "build-cache-\(host)")
  }

  public func cacheCreationWrite(in namespace: String) -> APIWrite {
    .create(
      cacheClaim(in: namespace),
      [
        "metadata": [
          "labels": [Self.label: "cache"],
          "annotations": [DesiredVolumeState.unlimitedAnnotation: "true"],
        ],
        "spec": [
          "storageClassName": "local-path", "accessModes": ["ReadWriteOnce"],
          "resources": ["requests": ["storage": "20Gi"]],
        ],
      ])
  }

  public var configMap: JSONValue {
    Self.objectReference.makeObject([
      "data": [
        "format": "1", "image": .string(image), "nodes": .string(nodes.joined(separator: ",")),
        "mirror": .optionalString(mirror), "program": .optionalString(program),
      ]
    ])
  }
}
