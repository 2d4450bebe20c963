import JSON
import Linux
import Objects

extension Demonstration {
  static let configuration = Demonstration(
    name: "configuration", summary: "A ConfigMap and a Secret configure a pod without a new image."
  ) { session in
    let password = String(Machine.randomUInt64(), radix: 36)
    session.printStep(
      "Settings and passwords are stored in ConfigMaps and Secrets.",
      "create configmap settings --from-literal=COLOR=blue",
      "create secret generic login --from-literal=PASSWORD=\(password)")
    try await session.create(.configMap, "settings", ["data": ["COLOR": "blue"]])
    try await session.create(.secret, "login", ["stringData": ["PASSWORD": .string(password)]])

    var reader = DemoWorkload(name: "reader", script: "echo $COLOR $PASSWORD")
    reader.container["envFrom"] = [
      ["configMapRef": ["name": "settings"]], ["secretRef": ["name": "login"]],
    ]
    session.printStep(
      "A pod reads the ConfigMap and the Secret as environment variables.",
      "apply -f reader.yaml    # with envFrom: \(reader.script)")
    try await session.createPod(reader)
    try await session.expectOutput("blue \(password)", of: reader.name)

    guard session.nodes.runContainers else {
      return session.printStep("Skipping the ConfigMap volume example, which requires containers.")
    }
    var follower = DemoWorkload(name: "follower", script: watchColorScript)
    follower.mountVolume("configMap", ["name": "settings"], at: "/settings")
    follower.container["readinessProbe"] = ["exec": ["command": ["test", "-s", "/first"]]]
    session.printStep(
      "Another pod reads the ConfigMap as a file.",
      "apply -f follower.yaml    # with a volume at /settings")
    try await session.createPod(follower)
    try await session.awaitReady(1, of: follower.name)

    session.printStep(
      "Changing the ConfigMap updates the file while the pod is running.",
      #"patch configmap settings -p '{"data": {"COLOR": "green"}}'"#)
    try await session.patch(.configMap, "settings", ["data": ["COLOR": "green"]])
    try await session.expectOutput("blue became green", of: follower.name)
  }

  private static let watchColorScript = """
    cat /settings/COLOR >/first
    while cmp -s /first /settings/COLOR; do sleep 0.1; done
    echo "$(cat /first) became $(cat /settings/COLOR)"
    """
}
