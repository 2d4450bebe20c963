import Base
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import ReconcilerRuntimeCore
import StoreClient

/// Upgrades the roles that grant store access to client certificates. If an administrator has
/// changed them, the changes are preserved and only new default permissions are added.
struct CertificateRolesUpgrade {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  func run() async throws {
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client()
    let current = try parseRoles(try await client.certificateRoles().document)
    let lastDefaults = try parseRoles(try Files.read(directory.rolesFile))
    let defaults = try parseRoles(DefaultCertificateRoles.document)
    let desired = CertificateRolesMerge(defaults: defaults, previousDefaults: lastDefaults)
      .mergedRoles(replacing: current)
    if desired != current {
      let document: JSONValue = ["roles": .array(desired)]
      let text = Bytes(document.text(.indented) + "\n")
      _ = try await client.applyCertificateRoles(document: text)
      steps.printStep("certificate roles", "updated for this version")
    }
    // The file records the defaults that `up` last applied, so write it only after the store has
    // them.
    if lastDefaults != defaults {
      try Files.replace(directory.rolesFile, with: DefaultCertificateRoles.document)
    }
    await client.close()
  }

  private func parseRoles(_ document: Bytes) throws -> [JSONValue] {
    if document.isEmpty { return [] }
    do throws(JSONError) {
      return try JSONValue(parsing: document)["roles"]?.array ?? []
    } catch {
      throw CommandError(
        "the store's certificate roles (access rules for client certificates) "
          + "are not valid JSON: \(error)", advice: "restore \(directory.rolesFile) from a backup")
    }
  }
}
