import CommandKit
import ImageStore
import ImageStoreCore

extension ClusterDirectory {
  /// The reason why `registries.yaml` is invalid; nil if it is valid or absent.
  var registriesProblem: String? {
    do {
      _ = try RegistrySettings.read(registriesFile, cluster: nil)
      return nil
    } catch {
      return "\(error)"
    }
  }
}
