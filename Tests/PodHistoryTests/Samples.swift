import Base
import Objects
import PodHistory

/// Returns a time `seconds` after 2027-01-15T08:00:00Z, which is 30,000,000 minutes since 1970.
func time(_ seconds: Int64 = 0) -> WallTime {
  WallTime(milliseconds: (1_800_000_000 + seconds) * 1000)
}

func event(_ reason: String, _ message: String = "", at seconds: Int64 = 0) -> DeletedPod.Event {
  DeletedPod.Event(isWarning: true, reason: reason, message: message, lastSeen: time(seconds))
}

/// Returns a pod of the Deployment `web` in which every field is set.
func pod(_ name: String = "web-1", in namespace: String = "shop", at seconds: Int64 = 0)
  -> DeletedPod
{
  var attempt = DeletedPod.Attempt(
    number: 2, exitCode: 137, reason: "OOMKilled", startedAt: time(-9), finishedAt: time(-1))
  attempt.log = "one\n\"zwölf\"\u{1B}\n"
  attempt.message = "out of memory"
  var container = DeletedPod.Container(name: "main", image: "web:1")
  container.attempts = [attempt]
  container.peak = ResourceUsage(cpuNanocores: 123_456_789, memoryBytes: 4097)
  var pod = DeletedPod(
    namespace: namespace, name: name, uid: "uid-\(name)", deletedAt: time(seconds))
  pod.namespaceUID = "first"
  pod.node = "n1"
  pod.labels = ["app": "web", "pod-template-hash": "5d9c"]
  pod.owner = "ReplicaSet/web-5d9c"
  (pod.reason, pod.message) = ("Evicted", "The node was low on memory.")
  pod.containers = [container]
  pod.events = [event("BackOff", "again")]
  return pod
}
