import JSON
import Objects
import Testing

/// The expected values are what Go's types serialize for an empty object, as `kubectl create
/// --dry-run=client -o json` shows.
@Suite struct `Fields that Go serializes even when they are empty` {
  private func completed(_ object: JSONValue, _ kind: Kind) -> JSONValue {
    var object = object.object ?? JSONObject()
    AlwaysSerializedFields.kubernetes.addMissingFields(&object, of: kind)
    return .object(object)
  }

  @Test func `an empty Deployment gets its missing fields`() {
    #expect(
      completed([:], .deployment) == [
        "metadata": [:], "status": [:],
        "spec": [
          "selector": nil, "strategy": [:],
          "template": ["metadata": [:], "spec": ["containers": nil]],
        ],
      ])
  }

  @Test func `a Node with a partial status gets its missing fields`() {
    let node = completed(["status": ["nodeInfo": ["machineID": "m", "bootID": nil]]], .node)
    #expect(node["spec"] == [:])
    #expect(node["status"]?["daemonEndpoints"] == ["kubeletEndpoint": ["Port": 0]])
    #expect(
      node["status"]?["nodeInfo"] == [
        "architecture": "", "bootID": "", "containerRuntimeVersion": "", "kernelVersion": "",
        "kubeProxyVersion": "", "kubeletVersion": "", "machineID": "m", "operatingSystem": "",
        "osImage": "", "systemUUID": "",
      ])
  }

  @Test func `objects inside lists and maps get their missing fields`() {
    let pod = completed(
      ["status": ["containerStatuses": [["name": "c", "lastState": ["terminated": [:]]]]]], .pod)
    #expect(
      pod["status"]?["containerStatuses"]?[0] == [
        "name": "c", "ready": false, "restartCount": 0, "image": "", "imageID": "", "state": [:],
        "lastState": ["terminated": ["exitCode": 0, "startedAt": nil, "finishedAt": nil]],
      ])
  }

  @Test func `an object that has all of the fields is unchanged`() {
    let role: JSONValue = [
      "metadata": ["name": "r", "creationTimestamp": "2024-01-02T03:04:05Z"],
      "rules": [["verbs": ["get"], "resources": ["pods"]]],
    ]
    #expect(completed(role, .role) == role)
    #expect(completed([:], .configMap) == ["metadata": [:]])
  }
}
