public import AddOnBundles
public import Base
public import JSON
import KubeClientCore
public import Objects
import ReconcilerKit

/// The effects of the commands that manage add-ons, pods and other machines.
public enum WorkloadEffect: Sendable {
  /// Sets `response` to the object at an API path, or to null if it does not exist.
  case get(String)
  /// Sets `response` to the array of a collection's objects.
  case list(String)
  case create(JSONValue, in: String)
  case apply(JSONValue, at: String, manager: String)
  case patch(String, merging: JSONValue)
  case delete(String)
  /// Sets `response` to a description of an object that would be deleted with the namespace, or to
  /// null if it has none.
  case findRemainingObject(inNamespace: String)
  /// Sets `readiness` from a GET of a URL, or of a path of the API server.
  case probe(String, trusting: String? = nil, timeout: Duration = .seconds(3))
  case showPods([StoredObject])

  /// Runs the ssh client with this command line. Sets `contents` to its output.
  case ssh([String], destination: String, command: String, input: Bytes, timeout: Duration)

  /// Builds an image from programs of this host. Sets `workloads.imageDigest`.
  case buildImage(String, programs: [String])
  /// Throws if this host lacks one of the programs.
  case requirePrograms([AddOn.PackagedHostProgram])
  /// Sets `workloads.installation` to the add-on's installation on this host, or to a new one.
  case readInstallation(AddOnHostFiles)
  case install(AddOnHostFiles, AddOnInstallation, AddOnBundle)
  case cleanUp(AddOn.Cleanup)
  /// Throws a `CommandError` while a pod uses one of the images.
  case removeImages(AddOnHostFiles)
  case removeFiles(AddOnHostFiles, purges: Bool)
}

extension HostState {
  public struct Workloads: Sendable {
    public var imageDigest = ""
    public var installation: AddOnInstallation?
    public var listing = AddOnListing()
    /// The descriptions of the PVCs that a purge would delete.
    public var claims: [String] = []
    public var fleet = FleetReconciler.Progress()
    /// The objects of a bundle as they were last read. A missing object is null.
    var live: [APIObjectReference: JSONValue] = [:]
    /// The objects of an add-on that were not deleted.
    var retained: [(address: APIObjectReference, reason: String)] = []
    /// Why a drain is incomplete.
    var drainWaitReason: String?
    /// The rows of the demo's last table.
    var timings: [[String]] = []
  }
}

extension HostStep {
  static func heading(_ text: String) -> HostStep { output("\n\(text)\n") }

  /// Decides from the object at an API path, which is null if it does not exist.
  static func get(_ path: String, _ decide: @escaping @Sendable (JSONValue) throws -> HostStep)
    -> HostStep
  {
    workloads(.get(path)).then { try decide($0.response) }
  }

  static func list(_ path: String, _ decide: @escaping @Sendable ([JSONValue]) throws -> HostStep)
    -> HostStep
  {
    workloads(.list(path)).then { try decide($0.response.elements) }
  }
}
