import Base
import CLICore
import CommandKit
import HTTP
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Registry

/// Applies manifests with the requests that kubectl sends, after a dry run of all of them.
struct APIManifestApplier {
  let client: APIObjectClient
  let mode: ManifestApplyPlanner.Mode
  let fieldManager: String?

  /// The maximum number of attempts when a write conflicts, as in kubectl.
  private static let attemptsMax = 5

  /// The resources that decide whether the API server admits other objects.
  private static let prerequisites: Set = [
    "namespaces", "customresourcedefinitions", "priorityclasses", "runtimeclasses",
    "serviceaccounts", "clusterroles", "clusterrolebindings", "roles", "rolebindings",
    "resourcequotas", "limitranges",
  ]

  func applyManifests(
    _ manifests: [Manifest], _ onApplied: (Manifest, ManifestApplyPlanner.ApplyResult) -> Void
  ) async throws {
    try ManifestFiles.throwIfAnyProblems(await dryRunProblems(of: manifests))
    var warnings = WarningPrinter()
    let definitions = Set(manifests.filter { $0.kind == .customResourceDefinition }.map(\.name))
    for manifest in manifests {
      if definitions.contains(manifest.kind.qualifiedPlural) { try await waitUntilServed(manifest) }
      do {
        let result = try await write(manifest, isDryRun: false)
        warnings.print(result.warnings + JobSidecarWarning.warnings(about: manifest))
        onApplied(manifest, result.outcome)
      } catch let rejection as WriteRejection {
        try ManifestFiles.throwIfAnyProblems(rejection.problems(of: manifest))
      }
    }
  }

  /// Returns the errors from a dry run, except those that applying an earlier manifest may fix.
  private func dryRunProblems(of manifests: [Manifest]) async throws -> [ManifestProblem] {
    var problems: [ManifestProblem] = []
    var changedPrerequisites: Set<ObjectKey> = []
    for manifest in manifests {
      let definition = ObjectKey(.customResourceDefinition, name: manifest.kind.qualifiedPlural)
      guard !changedPrerequisites.contains(definition) else { continue }
      var isChanged = true
      do {
        isChanged = try await write(manifest, isDryRun: true).isChanged
      } catch let rejection as WriteRejection where rejection.code != 401 {
        if changedPrerequisites.isEmpty || ![403, 404].contains(rejection.code) {
          problems += rejection.problems(of: manifest)
        } else if try await !isAuthorized(manifest) {
          problems += rejection.problems(of: manifest)
        }
      }
      if isChanged, Self.prerequisites.contains(manifest.kind.plural) {
        changedPrerequisites.insert(manifest.key)
      }
    }
    return problems
  }

  /// Returns whether RBAC lets the user create or patch the object.
  private func isAuthorized(_ manifest: Manifest) async throws -> Bool {
    for verb in ["create", "patch"] {
      let attributes: JSONValue = [
        "verb": .string(verb), "group": .string(manifest.served.group),
        "resource": .string(manifest.served.plural), "namespace": .string(manifest.namespace),
        "name": .string(manifest.name),
      ]
      let review = try await client.send(
        "POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
        ["spec": ["resourceAttributes": attributes]])
      if review.json.at("status", "allowed") == true { return true }
    }
    return false
  }

  /// Waits up to ten seconds until the kind of a new CRD is served. If it never is, the following
  /// write reports the error.
  private func waitUntilServed(_ manifest: Manifest) async throws {
    let root = APIObjectReference.pathPrefix(of: manifest.served.apiVersion)
    for _ in 0..<100 {
      let resources = (try? await client.send("GET", root))?.json.at("resources").elements ?? []
      if resources.contains(where: { $0.memberText("name") == manifest.served.plural }) { return }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private typealias Result = (
    outcome: ManifestApplyPlanner.ApplyResult, isChanged: Bool, warnings: [String]
  )

  private func write(_ manifest: Manifest, isDryRun: Bool) async throws -> Result {
    for _ in 1..<Self.attemptsMax {
      do {
        return try await writeOnce(manifest, isDryRun: isDryRun)
      } catch let rejection as WriteRejection where rejection.code == 409 && mode == .clientSide {}
    }
    return try await writeOnce(manifest, isDryRun: isDryRun)
  }

  private func writeOnce(_ manifest: Manifest, isDryRun: Bool) async throws -> Result {
    let key = ObjectKey(manifest.served, namespace: manifest.namespace, name: manifest.name)
    let manager = PercentEncoding.encoded(fieldManager ?? mode.defaultFieldManager)
    let query = "?fieldManager=\(manager)&fieldValidation=Strict" + (isDryRun ? "&dryRun=All" : "")
    let path = try APIObjectClient.path(key) + query
    if case .serverSide(let force) = mode {
      let response = try await client.send(
        "PATCH", path + "&force=\(force)", .object(manifest.json),
        as: "application/apply-patch+yaml")
      return (.appliedByServer, true, response.warnings)
    }
    guard let current = try await client.object(key) else {
      let collection = try APIObjectClient.path(key.kind, in: key.namespace)
      let response = try await client.send("POST", collection + query, .object(manifest.newObject))
      return (.created, true, response.warnings)
    }
    let patch = manifest.makePatch(for: current.json)
    guard !patch.isEmpty else { return (.unchanged, false, []) }
    let response = try await client.send(
      "PATCH", path, .object(patch),
      as: "application/\(key.kind.isCustom ? "" : "strategic-")merge-patch+json")
    let isChanged = response.json != .object(current.json)
    return (
      isChanged ? .configured : .unchanged, isChanged,
      manifest.warnings(beforePatching: current.json) + response.warnings
    )
  }
}
