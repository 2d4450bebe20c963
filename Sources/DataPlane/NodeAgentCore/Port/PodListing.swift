import Base
public import JSON
import Objects

/// A snapshot of the node's pods, for the kubelet's `/pods` and `/runningpods`.
public struct PodListing: Sendable {
  fileprivate let pods: [(desired: Bytes, report: PodStatusReport)]

  /// The core/v1 PodList of all pods. This parses every spec, so call it on a worker thread.
  public var json: JSONValue { Self.makePodList(pods.map(Self.makePodJSON)) }

  /// Returns the PodList of `/runningpods`, which has only names and images.
  public static func podListJSON(ofRunning pods: [RunningPod]) -> JSONValue {
    makePodList(
      pods.map { pod in
        let containers = pod.containers.map { container -> JSONValue in
          ["name": .string(container.name), "image": .string(pod.images[container.name] ?? "")]
        }
        return ["metadata": pod.name.reference, "spec": ["containers": .array(containers)]]
      })
  }

  private static func makePodList(_ items: [JSONValue]) -> JSONValue {
    ["kind": "PodList", "apiVersion": "v1", "metadata": [:], "items": .array(items)]
  }

  private static func makePodJSON(spec: Bytes, report: PodStatusReport) -> JSONValue {
    // If the spec is invalid JSON, the status reports that.
    let desired = CoreV1.Pod(value: try? JSONValue(parsing: spec))
    var (metadata, status) = (desired.metadata, report.status.view)
    (metadata.name, metadata.namespace, metadata.uid) = (report.name, report.namespace, report.uid)
    if status.hostIPs.isEmpty, !status.hostIP.isEmpty {
      status.hostIPs = [.init { $0.ip = status.hostIP }]
    }
    if status.podIPs.isEmpty, !status.podIP.isEmpty {
      status.podIPs = [.init { $0.ip = status.podIP }]
    }
    return CoreV1.Pod { ($0.metadata, $0.spec, $0.status) = (metadata, desired.spec, status) }.value
  }
}

extension PodIdentity {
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
        return (
          spec.value, pod.makeStatusReport(backoff: configuration.backoff, host: nodeAddresses)
        )
      })
  }
}
