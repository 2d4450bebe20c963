import Base
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import ReconcilerRuntimeCore
import StoreClient

/// Brings the roles of an earlier version's cluster up to this one's. What an administrator has
/// written stays: then only what this version has and the earlier one had not is added.
struct ClusterRolesUpdate {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  func run() async throws {
    let client = try StoreAccess(plan: plan, directory: directory, loop: loop).client()
    let current = try roles(try await client.certificateRoles().document)
    let lastDefaults = try roles(try Files.read(directory.rolesFile))
    let defaults = try roles(ClusterRoles.document)
    let desired = CertificateRolesMerge(defaults: defaults, previousDefaults: lastDefaults).roles(
      replacing: current)
    if desired != current {
      let document: JSONValue = ["roles": .array(desired)]
      let text = Bytes(document.text(.indented) + "\n")
      _ = try await client.applyCertificateRoles(document: text)
      steps.done("certificate roles", "updated for this version")
    }
    // The file tells what `up` offered last: only after the store has it.
    if lastDefaults != defaults {
      try Files.replace(directory.rolesFile, with: ClusterRoles.document)
    }
    await client.close()
  }

  private func roles(_ document: Bytes) throws -> [JSONValue] {
    if document.isEmpty { return [] }
    do throws(JSONError) {
      return try JSONValue(parsing: document)["roles"]?.array ?? []
    } catch {
      throw CommandError(
        "the store's certificate roles (access rules for client certificates) "
          + "are not valid JSON: \(error)",
        advice: "restore \(directory.rolesFile) from a backup")
    }
  }
}
