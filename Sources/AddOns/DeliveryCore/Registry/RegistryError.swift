public import ImageStoreCore

/// An error that stops the registry's pod or aborts a garbage collection.
public enum RegistryError: Error, Hashable, CustomStringConvertible {
  case programFailed(String, status: Int32)
  case unreadableManifest(ContentDigest)
  case incompleteLog
  case busy

  public var description: String {
    switch self {
    case .programFailed(let name, let status): "\(name) exited with code \(status)"
    case .unreadableManifest(let digest):
      "garbage collection removed nothing: cannot parse manifest \(digest); delete the manifest"
    case .incompleteLog:
      "garbage collection removed nothing: "
        + "the installed docker-registry does not use the request log format of version 2.8"
    case .busy: "garbage collection removed nothing: manifests were still being pushed; try again"
    }
  }
}
