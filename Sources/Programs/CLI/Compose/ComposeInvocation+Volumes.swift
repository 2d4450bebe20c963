import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import Linux

extension ComposeInvocation {
  func applyVolumeAndFileOptions(to translation: inout ProjectTranslation) throws {
    if values.boolean("all-resources") {
      translation.additionalVolumes = try translation.project.declaredVolumes()
      try translation.addUnusedNetworks()
    }
    let warnings = try translation.project.useHostFilePermissions { path in
      let status = try Files.status(path)
      return (Int(status.mode), Int(status.owner), Int(status.group))
    }
    try reportFindings(warnings)
  }

  /// Removes the volumes that `--renew-anon-volumes` and `--yes` replace, and their containers.
  func removeReplacedVolumes(of translation: ProjectTranslation, by access: ProjectClient)
    async throws
  {
    if values.boolean("renew-anon-volumes") {
      guard !values.boolean("no-recreate") else {
        throw InvalidFlagError("--renew-anon-volumes cannot be combined with --no-recreate")
      }
      // As in Docker, the dependencies of the named services keep their data.
      let includesAll = values.operands.isEmpty || values.boolean("always-recreate-deps")
      let renewed = translation.project.services.filter {
        includesAll || values.operands.contains($0.name)
      }
      try await access.removeServices(renewed.map(\.objectName), withAnonymousVolumes: true)
    }
    if values.boolean("yes") { try await access.removeOutdatedVolumes(of: translation) }
  }
}
