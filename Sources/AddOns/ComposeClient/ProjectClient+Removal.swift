import APICalls
import APIClient
import Compose
import JSON

extension ProjectClient {
  /// Removes these services, or with no names all objects of the project.
  public func down(_ services: [String] = [], withVolumes: Bool = false) async throws {
    let removals = try await inventory().removals(of: services, withVolumes: withVolumes)
    try await remove(removals)
    for address in removals { tell("removed \(address)") }
  }

  /// Removes the namespace if `up` has made it, and if `occupant` finds nothing in it.
  public func removeNamespace(occupant: () async throws -> String?) async throws {
    guard let found = try await client.get(namespace.path) else {
      return tell("there is no project \(name)")
    }
    guard found["metadata"]?["labels"]?[Mark.project]?.string == name else { return }
    if let kept = try await occupant() { return tell("kept \(namespace): it has \(kept)") }
    try await remove([namespace])
    tell("removed \(namespace)")
  }

  /// Returns once the objects are gone. Pods end first, while they still have their names, their
  /// policies and their files.
  func remove(_ addresses: [ObjectAddress]) async throws {
    let workloads = addresses.filter { ["Deployment", "Job"].contains($0.kind) }
    for address in workloads { try await client.perform(.delete(address)) }
    for address in workloads { try await awaitNone(path("pods", of: [address.name]), of: address) }
    let others = addresses.filter { !workloads.contains($0) }
    for address in others { try await client.perform(.delete(address)) }
    for address in others { try await awaitNone(address.watchPath, of: address) }
  }

  private func awaitNone(_ path: String, of address: ObjectAddress) async throws {
    guard try await client.wait(for: path, within: timeout, until: \.isEmpty) == nil else { return }
    throw Finding(at: "\(address)", "it is still there: `keelson why` tells what holds it")
  }
}
