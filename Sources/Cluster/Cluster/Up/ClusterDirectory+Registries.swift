import ClusterCore
import CommandKit
import ImageStore
import ImageStoreCore

extension ClusterDirectory {
  var registriesProblem: String? {
    do {
      _ = try RegistrySettings.read(registriesFile, cluster: nil)
      return nil
    } catch {
      return "\(error)"
    }
  }
}
