import APIServerCore
import Base
import CommandKit
import JSON
import KubeClient
import KubeClientCore
import Objects
import ReconcilerKit
import Registry

/// Finds the last change by a user before an object started to fail, for `keelson why`.
struct LastChangeFinder {
  let objects: ObjectClient
  let client: APIClient

  private static let objectsMax = 32

  /// Searches the object, the owners of its first failing pod, and that pod's configuration.
  func findLastChange(for object: StoredObject) async throws -> JSONValue? {
    let pod = try await firstFailingPod(of: object)
    var related = try await keysIncludingOwners(object)
    if let pod {
      let namespace = pod.meta.namespace
      related +=
        try await keysIncludingOwners(pod)
        + PodConfigSources.allSourceKeys(of: CoreV1.Pod(pod).spec, in: namespace)
      related +=
        pod.pod?.claims.map { ObjectKey(.persistentVolumeClaim, namespace: namespace, name: $0) }
        ?? []
    } else if object.objectKey?.kind == .service {
      related += try await workloads(behind: object)
    } else if !object.meta.namespace.isEmpty, object.json["spec"]?["template"] != nil {
      // Also search quotas and limit ranges, because admission may be rejecting the workload's
      // pods.
      related += [Kind.resourceQuota, .limitRange].map {
        ObjectKey($0, namespace: object.meta.namespace, name: "")
      }
    }
    var query = HistoryQuery(client: client, parameters: ["limit": "10", "controllers": "false"])
    // Add one second, because timestamps in a status are rounded down to seconds.
    query.parameters["until"] = pod.map { Self.failureStartTime(of: $0).adding(seconds: 1).rfc3339 }
    var (found, seen) = ([JSONValue](), Set<ObjectKey>())
    for key in related.prefix(Self.objectsMax) where seen.insert(key).inserted {
      query.parameters.merge([
        "resource": key.kind.qualifiedPlural, "namespace": key.namespace, "name": key.name,
      ]) { $1 }
      do {
        found += try await query.send(.changes, timeout: .seconds(2))["items"]?.array ?? []
      } catch let failure as APIFailure where [403, 404].contains(failure.status) {}
    }
    // An object's own labels and annotations rarely make it fail.
    found.removeAll { change in
      let paths = change.at("fields").elements.compactMap { $0["path"]?.string }
      return !paths.isEmpty && paths.allSatisfy { $0.hasPrefix(bytes: "metadata.") }
    }
    return found.max { $0["revision"]?.int64 ?? 0 < $1["revision"]?.int64 ?? 0 }
  }

  private static func failureStartTime(of pod: StoredObject) -> WallTime {
    pod.pod?.readySince ?? pod.meta.creationTime ?? WallTime(milliseconds: 0)
  }

  private func firstFailingPod(of object: StoredObject) async throws -> StoredObject? {
    guard !object.meta.isBeingDeleted else { return nil }
    if object.pod != nil { return object }
    guard object.json["spec"]?["selector"] != nil else { return nil }
    let selector = object.selector
    return try await objects.objects(.pod, in: object.meta.namespace).filter {
      selector.matches($0.meta.labels) && $0.pod?.isReady == false && $0.pod?.phase != .succeeded
        && !$0.meta.isBeingDeleted
    }.min { Self.failureStartTime(of: $0) < Self.failureStartTime(of: $1) }
  }

  /// Returns the workloads that a Service selects. A deleted one usually had the Service's name.
  private func workloads(behind service: StoredObject) async throws -> [ObjectKey] {
    var keys: [ObjectKey] = []
    for kind in [Kind.deployment, .statefulSet, .daemonSet] {
      keys.append(ObjectKey(kind, namespace: service.meta.namespace, name: service.meta.name))
      keys += try await objects.objects(kind, in: service.meta.namespace).filter {
        service.selector.matches(
          ObjectMeta(of: $0.json["spec"]?["template"]?.object ?? JSONObject()).labels)
      }.compactMap(\.objectKey)
    }
    return keys
  }

  private func keysIncludingOwners(_ object: StoredObject) async throws -> [ObjectKey] {
    var (keys, next) = ([ObjectKey](), Optional(object))
    while keys.count < 4, let current = next.take(), let key = current.objectKey {
      keys.append(key)
      if let owner = current.meta.controller,
        let kind = Kind.storedKind(apiVersion: owner.apiVersion, name: owner.kind)
      {
        next = try await objects.object(ObjectKey(kind, namespace: key.namespace, name: owner.name))
      }
    }
    return keys
  }
}
