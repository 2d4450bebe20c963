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
      if await allowHostAccess(after: error) {
        return await rejectionReason(of: object, isReplacement: isReplacement)
      }
      return "\(error)".replacing(bytes: "compose-trial", with: object.name)
    }
  }

  /// Exempts the namespace from the default Pod Security level, if that level has caused the
  /// failure. Returns whether it did.
  ///
  /// The exemption would let everyone who can edit the namespace become root. It is therefore only
  /// for a namespace that Keelson created for these services, and that has no RoleBinding.
  func allowHostAccess(after failure: APIFailure) async -> Bool {
    let enforce = "pod-security.kubernetes.io/enforce"
    let bindings = APIObjectReference(
      "rbac.authorization.k8s.io/v1", "RoleBinding", namespace: name, name: "")
    // After any other error, the caller reports the failure, which names the command to run.
    guard failure.description.contains(bytes: "violates PodSecurity \"baseline"),
      let found = try? await client.get(namespace.path), found.label(enforce) == nil,
      found.label(ComposeMetadata.project) == name || found.label(SwarmMetadata.managed) != nil,
      let granted = try? await client.list(bindings.collectionPath),
      granted.allSatisfy({
        $0.at("roleRef", "kind") == "ClusterRole" && $0.at("roleRef", "name") == "view"
      })
    else { return false }
    let labels = [enforce: "privileged", "keelson.dev/deny-role-bindings": "true"]
    let patch: JSONValue = ["metadata": ["labels": .dictionary(labels)]]
    guard (try? await client.patch(namespace.path, merging: patch)) != nil else { return false }
    report("namespace \(name) now allows host ports, bind mounts and privileged containers")
    return true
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
