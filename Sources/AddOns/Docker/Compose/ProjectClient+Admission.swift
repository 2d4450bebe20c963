import Base
import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects

extension ProjectClient {
  /// The time for which a quota can still count a deleted object.
  static let quotaDelayMax = Duration.seconds(15)

  /// Returns the reason why the server would reject an object, assuming that the object it replaces
  /// is deleted first.
  func rejectionReason(of object: JSONValue, isReplacement: Bool) async -> String? {
    // Use a different name, because the object's own name may be in use.
    let dryRunObject = object.merging(["metadata": ["name": "compose-trial"]])
    do {
      try await client.create(
        dryRunObject, in: dryRunObject.objectReference.collectionPath + "?dryRun=All")
      return nil
    } catch {
      if isReplacement, error.isQuotaFull { return nil }
      return "\(error)".replacing(bytes: "compose-trial", with: object.name)
    }
  }

  /// Creates an object, and retries while a quota may still count the object that it replaces.
  func createWaitingForQuota(_ object: JSONValue) async throws {
    let deadline = Machine.now() + Self.quotaDelayMax
    while true {
      do throws(APIFailure) {
        try await client.create(object, in: object.objectReference.collectionPath)
        return
      } catch {
        guard error.exceedsQuota, Machine.now() < deadline else { throw error }
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  /// Creates a pod that inspects an image or preserves container files. The pod requests no
  /// resources, unless a LimitRange forbids that.
  func createHelperPod(_ pod: JSONValue, waitsForQuota: Bool) async throws {
    func create(_ pod: JSONValue) async throws {
      if waitsForQuota { return try await createWaitingForQuota(pod) }
      try await client.create(pod, in: pod.objectReference.collectionPath)
    }
    do {
      try await create(pod)
    } catch let failure as APIFailure where failure.status == 403 && !failure.exceedsQuota {
      let containers = pod.at("spec", "containers").elements.map {
        $0.merging(["resources": ["requests": .null]])
      }
      try await create(pod.merging(["spec": ["containers": .array(containers)]]))
    }
  }
}

/// Kubernetes identifies a quota rejection only by its message, such as `exceeded quota: small,
/// requested: pods=1, used: pods=2, limited: pods=2`.
extension APIFailure {
  var exceedsQuota: Bool { status == 403 && description.contains(bytes: "exceeded quota: ") }

  /// Whether a quota rejected the object, but would allow it if an existing object of the same size
  /// were deleted first.
  var isQuotaFull: Bool {
    let words = Array(description.split(byte: " ").drop { $0 != "used:" })
    guard exceedsQuota, words.count == 4 else { return false }
    func parseQuantities(_ list: Substring) -> [Quantity] {
      list.split(byte: ",").compactMap { Quantity(String($0.split(byte: "=").last ?? "")) }
    }
    return zip(parseQuantities(words[1]), parseQuantities(words[3])).allSatisfy { used, limit in
      used <= limit
    }
  }
}
