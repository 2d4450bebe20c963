import Base
import CLICore
import CommandKit
import HTTP
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Registry

/// Applies manifests with the requests that kubectl sends, after validating all of them.
struct ManifestApplier {
  let client: ObjectClient
  let mode: ManifestApplyPlanner.Mode
  let fieldManager: String?

  /// The maximum number of attempts when a write conflicts, as in kubectl.
  private static let attemptsMax = 5

  /// Calls `onApplied` for each object, in the order in which they are written.
  func applyManifests(
    _ input: [Manifest], _ onApplied: (Manifest, ManifestApplyPlanner.ApplyResult) -> Void
  ) async throws {
    let namespaces = try await missingSystemNamespaces(of: input)
    let manifests = ManifestApplyPlanner.sortedInApplyOrder(input)
    try ManifestFiles.throwIfAnyProblems(
      await ManifestValidator(applier: self).problems(of: namespaces + manifests))
    for namespace in namespaces { _ = try await write(namespace, isDryRun: false) }
    var printedWarnings: Set<String> = []
    let definitions = Set(manifests.filter { $0.kind == .customResourceDefinition }.map(\.name))
    for manifest in manifests {
      if definitions.contains(manifest.kind.qualifiedPlural) { try await waitUntilServed(manifest) }
      do {
        let result = try await write(manifest, isDryRun: false)
        for warning in result.warnings + JobSidecarWarning.warnings(about: manifest)
        where printedWarnings.insert(warning).inserted {
          printError("Warning: \(warning)")
        }
        onApplied(manifest, result.outcome)
      } catch let rejection as WriteRejection {
        try ManifestFiles.throwIfAnyProblems(rejection.problems(of: manifest))
      }
    }
  }

  /// Creates the object, or replaces all of its fields, as `kubectl replace` does.
  func replace(_ manifest: Manifest) async throws {
    for namespace in try await missingSystemNamespaces(of: [manifest]) {
      _ = try await write(namespace, isDryRun: false)
    }
    let key = ObjectKey(manifest.served, namespace: manifest.namespace, name: manifest.name)
    for attempt in 1...Self.attemptsMax {
      let current = try await client.object(key)
      let json = current.map { Self.assignedFields(of: $0).merging(.object(manifest.json)) }
      let path =
        try current == nil ? ObjectClient.path(key.kind, in: key.namespace) : ObjectClient.path(key)
      do {
        let response = try await client.send(
          current == nil ? "POST" : "PUT", path + "?fieldValidation=Strict",
          json ?? .object(manifest.json))
        for warning in response.warnings { printError("Warning: \(warning)") }
        return
      } catch let rejection as WriteRejection
        where rejection.code == 409 && attempt < Self.attemptsMax
      {}
    }
  }

  /// Returns the fields that the cluster has set, and that a replacement must not omit.
  private static func assignedFields(of current: StoredObject) -> JSONValue {
    func subset(_ value: JSONValue, _ isKept: (String) -> Bool) -> JSONValue {
      .object(JSONObject((value.object?.members ?? []).filter { isKept($0.name) }))
    }
    let json = JSONValue.object(current.json)
    let version: JSONValue = ["metadata": subset(json.at("metadata")) { $0 == "resourceVersion" }]
    switch current.objectKey?.kind {
    case .job? where json.at("spec", "manualSelector") != true:
      let labels = subset(json.at("spec", "template", "metadata", "labels")) {
        $0.hasSuffix(bytes: "controller-uid") || $0.hasSuffix(bytes: "job-name")
      }
      return version.merging([
        "spec": [
          "selector": json.at("spec", "selector"), "template": ["metadata": ["labels": labels]],
        ]
      ])
    case .persistentVolumeClaim?:
      return version.merging([
        "spec": subset(json.at("spec")) { $0 == "volumeName" || $0 == "storageClassName" }
      ])
    default: return version
    }
  }

  /// Returns manifests for the namespaces such as `default` that the input needs. They are missing
  /// from a store that has never had a controller manager.
  private func missingSystemNamespaces(of input: [Manifest]) async throws -> [Manifest] {
    var reader = ManifestReader()
    for name in ManifestApplyPlanner.missingNamespaces(for: input, in: ClusterView())
    where try await client.isMissing(ObjectKey(.namespace, name: name)) {
      let text = "{apiVersion: v1, kind: Namespace, metadata: {name: \(name)}}"
      reader.readManifests(Bytes(text), file: "namespace/\(name)")
    }
    return reader.manifests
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

  typealias Result = (
    outcome: ManifestApplyPlanner.ApplyResult, isChanged: Bool, warnings: [String]
  )

  func write(_ manifest: Manifest, isDryRun: Bool) async throws -> Result {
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
    let path = try ObjectClient.path(key) + query
    if case .serverSide(let force) = mode {
      let response = try await client.send(
        "PATCH", path + "&force=\(force)", .object(manifest.json),
        as: "application/apply-patch+yaml")
      return (.appliedByServer, true, response.warnings)
    }
    guard let current = try await client.object(key) else {
      let collection = try ObjectClient.path(key.kind, in: key.namespace)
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
