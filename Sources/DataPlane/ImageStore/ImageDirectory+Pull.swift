import Base
public import Crypto
public import ImageStoreCore
import Linux

extension ImageDirectory {
  /// Asks the registry what the name stands for now, and fetches what is missing of that.
  public func pull(
    _ name: ImageReference, settings: RegistrySettings, secrets: PullSecrets,
    observer: @escaping LayerProgress.Observer
  ) throws(ImageError) -> StoredImage {
    var plan = PullPlan(name, settings: settings, secrets: secrets)
    while true {
      let registry = RegistrySession(plan.route, settings: settings)
      do throws(ImageError) {
        return try working(to: "store the image") { workspace in
          try ImageIntake(workspace: workspace, registry: registry, observer: observer)
            .add(resolve(name, at: registry, workspace), as: name)
        }
      } catch {
        try plan.failed(error)
      }
    }
  }

  /// Even a digest that is here is asked for, since the answer proves the right to the image.
  private func resolve(
    _ name: ImageReference, at registry: RegistrySession, _ workspace: Workspace
  ) throws -> Descriptor {
    let draft = try BlobDraft(workspace.freshPath())
    let stated = try registry.fetch(
      .manifest(name.version), into: draft, bytesMax: Int64(Descriptor.documentBytesMax))
    let top = try workspace.store(draft)
    // This comes first since a manifest of schema 1 never has the digest that is stated for it.
    _ = try ImageManifest.read(document(top.digest), for: .host)
    if let stated, stated != top.digest {
      throw ImageError.wrongDigest(expected: stated, actual: top.digest)
    }
    return top
  }
}

extension RegistrySettings {
  /// Reads a `registries.yaml`. A file that does not exist is as good as an empty one.
  /// `cluster` has the API's CA and a certificate of it, which open the cluster's own registry.
  public static func read(_ path: String, cluster: TLSSettings?) throws(ImageError)
    -> RegistrySettings
  {
    let text: Bytes?
    do {
      text = try Files.readIfPresent(path)
    } catch {
      throw .settings(file: path, reason: error.description)
    }
    var settings = try RegistrySettings(text ?? Bytes(), file: path)
    if let cluster {
      settings.trustClusterRegistry(
        trustedFile: cluster.trustedFile, certificateFile: cluster.credentials?.certificateFile,
        keyFile: cluster.credentials?.privateKeyFile)
    }
    return settings
  }
}
