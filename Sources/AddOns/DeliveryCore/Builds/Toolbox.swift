import Base
public import JSON
public import KubeClientCore

/// The image with git, buildah and curl, and the facts that Jobs need to run it.
///
/// The add-on `pipelines` publishes it in a ConfigMap that every user may read.
public struct Toolbox: Hashable, Sendable {
  let image: String
  /// Only these nodes have the image.
  let nodes: [String]
  /// Builds pull Docker Hub's images from this URL instead.
  let mirror: String?

  public static let namespace = "keelson-pipelines"
  public static let address = ObjectAddress(
    "v1", "ConfigMap", namespace: namespace, name: "toolbox")
  /// Jobs reach the registry by this Service.
  public static let gateway = "gateway.\(namespace).svc"
  /// All Jobs and pods that run the toolbox have this label. Its value names their step.
  public static let label = "keelson.dev/pipeline-step"

  public init(image: String, nodes: [String], mirror: String?) {
    self.image = image
    self.nodes = nodes
    self.mirror = mirror
  }

  /// Fails if the ConfigMap has another format than this version writes.
  public init?(configMap: JSONValue) {
    let data = configMap.at("data")
    guard data["format"] == "1", let image = data["image"]?.string,
      let nodes = data["nodes"]?.string?.split(byte: ",")
    else { return nil }
    self.init(image: image, nodes: nodes.map(String.init), mirror: data["mirror"]?.string)
  }

  public var configMap: JSONValue {
    Self.address.object([
      "data": [
        "format": "1", "image": .string(image), "nodes": .string(nodes.joined(separator: ",")),
        "mirror": .text(mirror),
      ]
    ])
  }
}
