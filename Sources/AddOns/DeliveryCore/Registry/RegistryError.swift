public import ImageStoreCore

/// The reasons for which the registry's pod ends, or gives a collection up.
public enum RegistryError: Error, Hashable, CustomStringConvertible {
  case programFailed(String, status: Int32)
  case unreadableManifest(ContentDigest)
  case incompleteLog
  case busy

  public var description: String {
    switch self {
    case .programFailed(let name, let status): "\(name) ended with \(status)"
    case .unreadableManifest(let digest):
      "nothing was removed, since the manifest \(digest) is not understood; delete it"
    case .incompleteLog:
      "nothing was removed, since this docker-registry does not log requests as version 2.8 does"
    case .busy: "nothing was removed, since a manifest was being written all the time; try again"
    }
  }
}
