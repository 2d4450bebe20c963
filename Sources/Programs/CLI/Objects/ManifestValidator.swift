import Base
import CommandKit
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Finds the problems of manifests before any is written.
///
/// The API server checks each object alone, in a dry run. `ManifestApplyPlanner` checks them in
/// sequence, which covers quotas and the objects that need a new namespace or CRD.
struct ManifestValidator {
  let applier: ManifestApplier

  private var client: ObjectClient { applier.client }

  /// The resources that decide whether the API server admits other objects.
  private static let prerequisites: Set = [
    "namespaces", "customresourcedefinitions", "priorityclasses", "runtimeclasses",
    "serviceaccounts", "clusterroles", "clusterrolebindings", "roles", "rolebindings",
    "resourcequotas", "limitranges",
  ]

  func problems(of manifests: [Manifest]) async throws -> [ManifestProblem] {
    let dryRuns = try await dryRunResults(of: manifests)
    if dryRuns == [.accepted] { return [] }
    var registry = ObjectRegistry(writer: "keelson")
    registry.hasAdmissionRules = true
    registry.hasServiceAccounts = try await !client.isMissing(
      ObjectKey(.serviceAccount, namespace: "default", name: "default"))
    let planner = ManifestApplyPlanner(
      registry: registry, mode: applier.mode, fieldManager: applier.fieldManager)
    let (view, isComplete) = try await readView(for: manifests, planner)
    return planner.predictProblems(
      of: manifests, in: view, context: DirectObjectClient.makePlanContext(), dryRuns: dryRuns,
      isViewComplete: isComplete)
  }

  private func dryRunResults(of manifests: [Manifest]) async throws -> [DryRunResult] {
    var results: [DryRunResult] = []
    var changedPrerequisites: Set<ObjectKey> = []
    for manifest in manifests {
      let definition = ObjectKey(.customResourceDefinition, name: manifest.kind.qualifiedPlural)
      guard !changedPrerequisites.contains(definition) else {
        results.append(.undecided(nil))
        continue
      }
      var isChanged = true
      do {
        isChanged = try await applier.write(manifest, isDryRun: true).isChanged
        results.append(.accepted)
      } catch let rejection as WriteRejection where rejection.code != 401 {
        let mayChange = !changedPrerequisites.isEmpty && [403, 404].contains(rejection.code)
        let isUndecided = mayChange ? try await isAuthorized(manifest) : false
        results.append(isUndecided ? .undecided(rejection) : .rejected(rejection))
      }
      if isChanged, Self.prerequisites.contains(manifest.kind.plural) {
        changedPrerequisites.insert(manifest.key)
      }
    }
    return results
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

  /// Reads the objects of the manifests and those that admission needs, as far as the user may.
  private func readView(for manifests: [Manifest], _ planner: ManifestApplyPlanner) async throws
    -> (view: ClusterView, isComplete: Bool)
  {
    var view = ClusterView()
    var isComplete = true
    func add(_ read: () async throws -> [StoredObject]) async throws {
      do {
        for object in try await read() { _ = view.put(object) }
      } catch is WriteRejection {
        isComplete = false
      }
    }
    for key in ManifestApplyPlanner.keysToRead(of: manifests) {
      try await add { try await [client.object(key)].compactMap(\.self) }
    }
    for (kind, namespace) in planner.admissionScopes(of: manifests) {
      try await add { try await client.objects(kind, in: namespace) }
    }
    return (view, isComplete)
  }
}
