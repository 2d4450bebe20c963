import Base
public import JSON

/// A snapshot of the node's pods, for the kubelet's `/pods` and `/runningpods`.
public struct PodListing: Sendable {
  fileprivate let pods: [(desired: Bytes, report: PodReport)]

  /// The core/v1 PodList of all pods. This parses every spec, so call it on a worker thread.
  public var json: JSONValue { Self.list(pods.map(Self.pod)) }

  /// Returns the PodList of `/runningpods`, which has only names and images.
  public static func json(ofRunning pods: [RunningPod]) -> JSONValue {
    list(
      pods.map { pod in
        let containers = pod.containers.map { container -> JSONValue in
          ["name": .string(container.name), "image": .string(pod.images[container.name] ?? "")]
        }
        return ["metadata": pod.name.reference, "spec": ["containers": .array(containers)]]
      })
  }

  private static func list(_ items: [JSONValue]) -> JSONValue {
    ["kind": "PodList", "apiVersion": "v1", "metadata": [:], "items": .array(items)]
  }

  private static func pod(spec: Bytes, report: PodReport) -> JSONValue {
    let value: JSONValue
    do {
      value = try JSONValue(parsing: spec)
    } catch {
      // The status reports the problem.
      value = [:]
    }
    var metadata = value["metadata"]?.object ?? JSONObject()
    metadata["name"] = .string(report.name)
    metadata["namespace"] = .string(report.namespace)
    metadata["uid"] = .string(report.uid)
    var status = report.status.json.object ?? JSONObject()
    for (field, list) in [("hostIP", "hostIPs"), ("podIP", "podIPs")] {
      if status[list] == nil, let address = status[field] { status[list] = [["ip": address]] }
    }
    return ["metadata": .object(metadata), "spec": value["spec"] ?? [:], "status": .object(status)]
  }
}

extension PodName {
  /// The name, namespace and uid, as in ObjectMeta and in the Summary API's PodReference.
  var reference: JSONValue {
    ["name": .string(name), "namespace": .string(namespace), "uid": .string(uid)]
  }
}

extension AgentCore {
  /// The pods that are assigned to the node, including static pods, in the order of their uids.
  public var podListing: PodListing {
    PodListing(
      pods: podUIDs.compactMap { uid in
        guard let pod = pods[uid], pod.hasSpec, let spec = pod.storedSpec, !spec.isKeyDeleted else {
          return nil
        }
        return (spec.value, pod.report(backoff: configuration.backoff, host: nodeAddresses))
      })
  }
}
