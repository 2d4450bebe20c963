import Base
public import DockerCore
import HTTP
public import JSON
public import KubeClient
public import KubeClientCore
import Transport

/// Reads and changes the objects of one project, whose namespace has the project's name.
public struct ProjectClient: Sendable {
  public let client: APIClient
  public let name: String
  /// The timeout of each individual wait, such as for an image pull and the container's start.
  public var timeout = Duration.seconds(600)
  /// The seconds between SIGTERM and SIGKILL, in place of each service's `stop_grace_period`.
  public var graceSeconds: Int?
  /// Receives the lines of a build's log. By default they go to `report`.
  public var buildLog: @Sendable (String) -> Void
  /// The lifecycle hooks to run, by the object name of their service. Nil if the command runs none.
  public var hooks: [String: ServiceHooks]?
  /// Receives the output of hooks. Without it, only the output of a failed hook is reported.
  public var hookLog: (@Sendable (String) -> Void)?
  /// Runs a command in the pod at an API path, and returns its exit code and the end of its output.
  public var runCommand: (@Sendable ([String], _ pod: String) async throws -> (Int32, String))?
  /// Receives the claims whose data a removal would destroy, and throws to prevent the removal.
  public var confirmDestruction: @Sendable ([String]) throws -> Void = { _ in }
  let report: @Sendable (String) -> Void

  /// `report` receives progress messages and warnings.
  public init(_ client: APIClient, name: String, report: @escaping @Sendable (String) -> Void) {
    self.client = client
    self.name = name
    (self.report, buildLog) = (report, report)
  }

  /// The same client without progress messages.
  public var silent: ProjectClient { ProjectClient(client, name: name) { _ in } }

  var namespace: APIObjectReference { APIObjectReference("v1", "Namespace", name: name) }

  /// Returns the API path that lists the pods or Services of the given Compose services, or those
  /// of the whole project if `services` is empty.
  func listPath(_ plural: String, of services: [String]) -> String {
    let filter = services.isEmpty ? "" : "%20in%20(\(services.joined(separator: ",")))"
    return
      "\(namespace.path)/\(plural)?labelSelector=\(ComposeMetadata.project)%3D\(name),!\(ComposeMetadata.hook),\(ComposeMetadata.service)\(filter)"
  }

  public func path(of container: Container) -> String { "\(namespace.path)/pods/\(container.pod)" }

  /// Returns the project's Kubernetes Services, from which its node ports can be read.
  public func services() async throws -> [JSONValue] {
    try await client.list(listPath("services", of: []))
  }

  /// Returns the workloads with these object names, or all workloads if `names` is empty.
  public func workloads(_ names: [String] = []) async throws -> [ServiceWorkload] {
    try await inventory(of: ProjectInventory.workloadKinds + ["Pod"]).workloads.filter {
      names.isEmpty || names.contains($0.objectReference.name)
    }
  }

  func inventory(of kinds: [String]? = nil) async throws -> ProjectInventory {
    var inventory = ProjectInventory(project: name)
    for collection in inventory.collections where kinds?.contains(collection.kind) != false {
      inventory.addObjects(try await client.list(collection.collectionPath), of: collection)
    }
    return inventory
  }

  /// Throws if the namespace is used by another project, whose name is written differently but maps
  /// to the same namespace.
  public func checkNamespaceOwner(is givenName: String) async throws {
    var inventory = ProjectInventory(project: name)
    for collection in inventory.collections
    where (ProjectInventory.workloadKinds + ["PersistentVolumeClaim"]).contains(collection.kind) {
      inventory.addObjects(try await listIfPermitted(collection.collectionPath), of: collection)
    }
    guard let other = inventory.conflictingProjectName(otherThan: givenName) else { return }
    throw ComposeFinding(
      at: "project \(givenName)",
      "namespace \(name) belongs to project \(other); choose another name with -p NAME")
  }

  /// Creates the project's namespace. If it exists and was created for the project, adds the label
  /// `ComposeMetadata.sharing` where the project needs it.
  public func createNamespace(for translation: ProjectTranslation) async throws {
    let desired = translation.namespaceObject
    if let found = try await client.get(namespace.path), found.object != nil {
      guard found.label(ComposeMetadata.project) == name,
        found.label(ComposeMetadata.sharing) == nil, desired.label(ComposeMetadata.sharing) != nil
      else { return }
    }
    try await apply(desired)
    guard desired.label(ComposeMetadata.sharing) != nil else { return }
    report(
      "warning: NetworkPolicies do not apply to static addresses, shared namespaces or shared "
        + "tmpfs volumes; namespace \(name) now allows them with the label "
        + ComposeMetadata.sharing
    )
  }

  /// With `dryRun`, the server only validates the object.
  public func apply(_ object: JSONValue, dryRun: Bool = false) async throws(APIFailure) {
    let write = APIWrite.apply(object.objectReference, [:], manager: "keelson-compose")
    let response = try await client.send(
      "PATCH", write.path + (dryRun ? "&dryRun=All" : ""), contentType: write.contentType,
      body: Bytes(object.text()))
    _ = try JSONValue(response: response.body, status: Int(response.status.rawValue))
  }

  /// Writes a workload without server-side apply, which would reject a port published twice.
  func createOrReplace(workload: JSONValue, over existing: ServiceWorkload?) async throws {
    let address = workload.objectReference
    do {
      if try await client.get(address.path)?.object == nil {
        return try await createWaitingForQuota(workload)
      }
    } catch let failure as APIFailure where failure.status == 409 {
      // Another command has created the workload in the meantime.
    }
    if let update = existing?.inPlaceUpdateWrite(to: workload) {
      try await client.perform(update)
    } else if address.kind != "Job" {
      let response = try await client.send(
        "PUT", address.path, contentType: "application/json", body: Bytes(workload.text()))
      _ = try JSONValue(response: response.body, status: Int(response.status.rawValue))
    }
  }
}

extension JSONValue {
  /// Every object of a `ProjectTranslation` has an address.
  var objectReference: APIObjectReference {
    guard let address = APIObjectReference(of: self) else {
      preconditionFailure("the object has no name")
    }
    return address
  }
}
