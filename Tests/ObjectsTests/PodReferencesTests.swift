import JSON
import Objects
import Testing

@Suite struct `The objects that a pod references` {
  /// Covers every kind of reference that Kubernetes' VisitPodSecretNames and VisitPodConfigmapNames
  /// handle.
  @Test func `references are found in a pod's containers, volumes and other spec fields`() throws {
    let pod: JSONValue = [
      "metadata": ["name": "p"],
      "spec": [
        "serviceAccountName": "robot", "imagePullSecrets": [["name": "pull"]],
        "initContainers": [["envFrom": [["configMapRef": ["name": "m1"]]]]],
        "containers": [
          [
            "envFrom": [["secretRef": ["name": "s1"]]],
            "env": [
              ["valueFrom": ["configMapKeyRef": ["name": "m2", "key": "k"]]],
              ["value": "plain"],
            ],
          ]
        ],
        "ephemeralContainers": [
          ["env": [["valueFrom": ["secretKeyRef": ["name": "s2", "key": "k"]]]]]
        ],
        "volumes": [
          ["name": "a", "secret": ["secretName": "s3"]],
          ["name": "b", "configMap": ["name": "m3"]],
          [
            "name": "c",
            "projected": [
              "sources": [["secret": ["name": "s4"]], ["configMap": ["name": "m4"]]]
            ],
          ],
          ["name": "d", "csi": ["nodePublishSecretRef": ["name": "s5"]]],
          ["name": "e", "rbd": ["secretRef": ["name": "s6"]]],
          ["name": "f", "azureFile": ["secretName": "s7"]],
          ["name": "g", "persistentVolumeClaim": ["claimName": "data"]],
          ["name": "h", "ephemeral": ["volumeClaimTemplate": [:]]], ["name": "i", "emptyDir": [:]],
        ],
      ],
    ]
    let references = PodReferences(of: CoreV1.Pod(value: pod))
    #expect(references.secrets == ["pull", "s1", "s2", "s3", "s4", "s5", "s6", "s7"])
    #expect(references.configMaps == ["m1", "m2", "m3", "m4"])
    #expect(references.claims == ["data", "p-h"])
    #expect(references.serviceAccount == "robot")
  }
}
