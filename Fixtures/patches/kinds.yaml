# One valid object of each built-in kind, for Tests/EndToEnd/patches/differential.py, which sets the
# names and changes the fields at random. `parts` are only for the anchors.
parts:
  - &selector {matchLabels: {app: a}}
  - &pod
    containers:
      - name: a
        image: a:1
        ports: [{name: http, containerPort: 80}]
        env: [{name: A, value: a}, {name: B, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
        volumeMounts: [{name: v, mountPath: /v}]
        readinessProbe: {httpGet: {port: http}}
        securityContext: {runAsUser: 1}
    initContainers: [{name: i, image: i}]
    volumes: [{name: v, emptyDir: {}}, {name: c, configMap: {name: c}}]
    tolerations: [{key: a, operator: Equal, value: b}]
    restartPolicy: Always
  - &template {metadata: {labels: {app: a}}, spec: *pod}
  - &job {completions: 2, template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}
  - &claim {accessModes: [ReadWriteOnce], storageClassName: a, resources: {requests: {storage: 1Gi}}}
  - &rule {apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [things]}
  - &webhook
    name: a.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {service: {namespace: a, name: a}}
    rules: [*rule]
  - &rights [{apiGroups: [example.com], resources: [things], verbs: [get]}]
  - &subjects [{kind: User, name: ada}, {kind: ServiceAccount, namespace: a, name: a}]
  - &devices
    devices:
      requests: [{name: a, exactly: {deviceClassName: a}}, {name: b, firstAvailable: [{name: c, deviceClassName: a}]}]
      constraints: [{matchAttribute: example.com/a}]
kinds:
  v1/ConfigMap: {data: {a: b}, binaryData: {c: ZA==}}
  v1/Endpoints: {subsets: [{addresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}]}
  v1/Event: {involvedObject: {kind: Pod, namespace: trial, name: a}, reason: A, message: a, type: Normal}
  v1/LimitRange: {spec: {limits: [{type: Container, max: {cpu: "2"}, min: {cpu: 10m}}]}}
  v1/Namespace: {}
  v1/Node: {spec: {podCIDR: 10.9.0.0/24, taints: [{key: a, effect: NoSchedule}]}}
  v1/PersistentVolumeClaim: {spec: *claim}
  v1/PersistentVolume:
    spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: example.com, volumeHandle: a}}
  v1/Pod: {spec: *pod}
  v1/PodTemplate: {template: *template}
  v1/ReplicationController: {spec: {selector: {app: a}, template: *template}}
  v1/ResourceQuota: {spec: {hard: {count/things.example.com: "1"}}}
  v1/Secret: {data: {a: Yg==}, stringData: {c: d}}
  v1/ServiceAccount: {imagePullSecrets: [{name: a}]}
  v1/Service: {spec: {selector: {app: a}, ports: [{name: a, port: 80}]}}
  admissionregistration.k8s.io/v1/MutatingAdmissionPolicy:
    spec:
      matchConstraints: {resourceRules: [*rule]}
      reinvocationPolicy: Never
      mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{}"}}]
  admissionregistration.k8s.io/v1/MutatingAdmissionPolicyBinding: {spec: {policyName: a}}
  admissionregistration.k8s.io/v1/MutatingWebhookConfiguration: {webhooks: [*webhook]}
  admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy:
    spec: {matchConstraints: {resourceRules: [*rule]}, validations: [{expression: "true"}]}
  admissionregistration.k8s.io/v1/ValidatingAdmissionPolicyBinding: {spec: {policyName: a, validationActions: [Deny]}}
  admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration: {webhooks: [*webhook]}
  apiextensions.k8s.io/v1/CustomResourceDefinition:
    metadata: {name: things.NAME.example.com}
    spec:
      group: NAME.example.com
      scope: Namespaced
      names: {plural: things, kind: Thing}
      versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
  apiregistration.k8s.io/v1/APIService:
    metadata: {name: v1.NAME.example.com}
    spec: {group: NAME.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1}
  apps/v1/ControllerRevision: {revision: 1, data: {a: b}}
  apps/v1/DaemonSet: {spec: {selector: *selector, template: *template}}
  apps/v1/Deployment: {spec: {selector: *selector, template: *template, strategy: {rollingUpdate: {maxSurge: 1}}}}
  apps/v1/ReplicaSet: {spec: {selector: *selector, template: *template}}
  apps/v1/StatefulSet:
    spec: {selector: *selector, template: *template, volumeClaimTemplates: [{metadata: {name: d}, spec: *claim}]}
  autoscaling/v2/HorizontalPodAutoscaler:
    spec:
      scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}
      maxReplicas: 3
      metrics: [{type: Pods, pods: {metric: {name: a}, target: {type: AverageValue, averageValue: "1"}}}]
  batch/v1/CronJob: {spec: {schedule: "0 0 1 1 *", jobTemplate: {spec: *job}}}
  batch/v1/Job: {spec: *job}
  certificates.k8s.io/v1/CertificateSigningRequest:
    spec:
      signerName: example.com/a
      usages: [client auth]
      request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBS0xickozVGdpbUVZeVlGdmFsVQp1Y0xHTVRhTjRzN25VYjBJd0tNL0VLVmNvQUF3QlFZREsyVndBMEVBb3Q2bWorRG42clZlWit0enFFQjNmZlk5CkVXWkFaUXlHOVFOQjk1UnQzMDBFRFBwR0J1SHl4bTMzZEdZRG83Rmh1a08wNStuSHRsUmJDWjJJK21LaEN3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
  coordination.k8s.io/v1/Lease: {spec: {holderIdentity: a, leaseDurationSeconds: 1}}
  discovery.k8s.io/v1/EndpointSlice: {addressType: IPv4, endpoints: [{addresses: [10.0.0.1]}], ports: [{port: 80}]}
  flowcontrol.apiserver.k8s.io/v1/FlowSchema:
    spec:
      priorityLevelConfiguration: {name: a}
      rules: [{subjects: [{kind: User, user: {name: ada}}], nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]}]
  flowcontrol.apiserver.k8s.io/v1/PriorityLevelConfiguration:
    spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {queues: 16}}}}
  networking.k8s.io/v1/IngressClass: {spec: {controller: example.com/a}}
  networking.k8s.io/v1/Ingress:
    spec:
      rules:
        - host: a.example.com
          http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}
  networking.k8s.io/v1/IPAddress:
    metadata: {name: 10.200.ADDRESS}
    spec: {parentRef: {resource: things, group: example.com, name: a}}
  networking.k8s.io/v1/NetworkPolicy:
    spec: {podSelector: *selector, ingress: [{ports: [{port: 80}], from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]}
  networking.k8s.io/v1/ServiceCIDR: {spec: {cidrs: [10.201.0.0/24]}}
  node.k8s.io/v1/RuntimeClass: {handler: a}
  policy/v1/PodDisruptionBudget: {spec: {selector: *selector, minAvailable: 1}}
  rbac.authorization.k8s.io/v1/ClusterRoleBinding: {roleRef: {kind: ClusterRole, name: a}, subjects: *subjects}
  rbac.authorization.k8s.io/v1/ClusterRole: {rules: *rights}
  rbac.authorization.k8s.io/v1/RoleBinding: {roleRef: {kind: Role, name: a}, subjects: *subjects}
  rbac.authorization.k8s.io/v1/Role: {rules: *rights}
  resource.k8s.io/v1/DeviceClass: {spec: {selectors: [{cel: {expression: "device.driver == 'a'"}}]}}
  resource.k8s.io/v1/ResourceClaim: {spec: *devices}
  resource.k8s.io/v1/ResourceClaimTemplate: {spec: {spec: *devices}}
  resource.k8s.io/v1/ResourceSlice:
    spec:
      driver: example.com
      nodeName: a
      pool: {name: a, generation: 1, resourceSliceCount: 1}
      devices: [{name: a, attributes: {model: {string: a}}, capacity: {memory: {value: 1Gi}}}]
  scheduling.k8s.io/v1/PriorityClass: {value: 1}
  storage.k8s.io/v1/CSIDriver: {spec: {attachRequired: false}}
  storage.k8s.io/v1/CSINode: {spec: {drivers: [{name: example.com, nodeID: a}]}}
  storage.k8s.io/v1/CSIStorageCapacity: {storageClassName: a, capacity: 1Gi, nodeTopology: *selector}
  storage.k8s.io/v1/StorageClass: {provisioner: example.com/a, parameters: {a: b}}
  storage.k8s.io/v1/VolumeAttachment: {spec: {attacher: example.com, nodeName: a, source: {persistentVolumeName: a}}}
  storage.k8s.io/v1/VolumeAttributesClass: {driverName: example.com, parameters: {a: b}}
