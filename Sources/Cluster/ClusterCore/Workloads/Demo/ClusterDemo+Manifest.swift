import NodeAgentCore

extension ClusterDemo {
  /// Returns the manifest of a Deployment whose pods run a shell script.
  func manifest(replicas: Int, version: Int) -> String {
    let imageWithComment =
      switch runtime {
      case .containers: "\(Self.image)  # built locally, so no registry is needed"
      case .process: "none  # runs as a host process instead of a container"
      }
    return """
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: \(Self.name)
      spec:
        replicas: \(replicas)
        selector:
          matchLabels: {app: \(Self.name)}
        template:
          metadata:
            labels: {app: \(Self.name)}
          spec:
            terminationGracePeriodSeconds: 5
            # A pod on a lost node is replaced after 5 s instead of Kubernetes' 300.
            tolerations:
            - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute,
               tolerationSeconds: 5}
            - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute,
               tolerationSeconds: 5}
            containers:
            - name: main
              image: \(imageWithComment)
              imagePullPolicy: Never
              env:
              - {name: VERSION, value: "\(version)"}
              command: [sh, -c]
              args:
              - |
                trap 'exit 0' TERM
                while :; do echo "version $VERSION serves"; sleep 5 & wait $!; done

      """
  }
}
