# The fields of pods, Services and claims that Keelson implements, by type. test_schema_fields.py requires
# a warning or an error for every other field of the schema. Add a field here when its behaviour has a test.
Affinity: nodeAffinity podAffinity podAntiAffinity
AppArmorProfile: localhostProfile type
CSIVolumeSource: driver fsType nodePublishSecretRef readOnly volumeAttributes
Capabilities: add drop
ClientIPConfig: timeoutSeconds
ConfigMapEnvSource: name optional
ConfigMapKeySelector: key name optional
ConfigMapProjection: items name optional
ConfigMapVolumeSource: defaultMode items name optional
Container: args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports readinessProbe
  resizePolicy resources restartPolicy restartPolicyRules securityContext startupProbe stdin stdinOnce
  terminationMessagePath terminationMessagePolicy tty volumeDevices volumeMounts workingDir
ContainerPort: containerPort hostIP hostPort name protocol
ContainerResizePolicy: resourceName restartPolicy
ContainerRestartRule: action exitCodes
ContainerRestartRuleOnExitCodes: operator values
DownwardAPIProjection: items
DownwardAPIVolumeFile: fieldRef mode path resourceFieldRef
DownwardAPIVolumeSource: defaultMode items
EmptyDirVolumeSource: medium sizeLimit
EnvFromSource: configMapRef prefix secretRef
EnvVar: name value valueFrom
EnvVarSource: configMapKeyRef fieldRef fileKeyRef resourceFieldRef secretKeyRef
EphemeralContainer: args command env envFrom image imagePullPolicy name securityContext stdin stdinOnce
  targetContainerName terminationMessagePath terminationMessagePolicy tty volumeDevices volumeMounts
  workingDir
EphemeralVolumeSource: volumeClaimTemplate
ExecAction: command
FileKeySelector: key optional path volumeName
GRPCAction: port service
HTTPGetAction: host httpHeaders path port scheme
HTTPHeader: name value
HostAlias: hostnames ip
HostPathVolumeSource: path type
ImageVolumeSource: pullPolicy reference
KeyToPath: key mode path
Lifecycle: postStart preStop stopSignal
LifecycleHandler: exec httpGet sleep tcpSocket
LocalObjectReference: name
NFSVolumeSource: path readOnly server
NodeAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
NodeSelector: nodeSelectorTerms
NodeSelectorRequirement: key operator values
NodeSelectorTerm: matchExpressions matchFields
ObjectFieldSelector: apiVersion fieldPath
PersistentVolumeClaimSpec: accessModes dataSource dataSourceRef resources selector storageClassName
  volumeAttributesClassName volumeMode volumeName
PersistentVolumeClaimTemplate: metadata spec
PersistentVolumeClaimVolumeSource: claimName readOnly
PodAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
PodAffinityTerm: labelSelector matchLabelKeys mismatchLabelKeys namespaceSelector namespaces topologyKey
PodAntiAffinity: preferredDuringSchedulingIgnoredDuringExecution
  requiredDuringSchedulingIgnoredDuringExecution
PodDNSConfig: nameservers options searches
PodDNSConfigOption: name value
PodOS: name
PodReadinessGate: conditionType
PodResourceClaim: name resourceClaimName resourceClaimTemplateName
PodSchedulingGate: name
PodSecurityContext: appArmorProfile fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser
  seccompProfile supplementalGroups supplementalGroupsPolicy sysctls
PodSpec: activeDeadlineSeconds affinity automountServiceAccountToken containers dnsConfig dnsPolicy
  enableServiceLinks ephemeralContainers hostAliases hostIPC hostNetwork hostPID hostUsers hostname
  hostnameOverride imagePullSecrets initContainers nodeName nodeSelector os overhead preemptionPolicy priority
  priorityClassName readinessGates resourceClaims resources restartPolicy runtimeClassName schedulerName
  schedulingGates securityContext serviceAccount serviceAccountName setHostnameAsFQDN shareProcessNamespace
  subdomain terminationGracePeriodSeconds tolerations topologySpreadConstraints volumes
PreferredSchedulingTerm: preference weight
Probe: exec failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold tcpSocket
  terminationGracePeriodSeconds timeoutSeconds
ProjectedVolumeSource: defaultMode sources
ResourceClaim: name request
ResourceFieldSelector: containerName divisor resource
ResourceRequirements: claims limits requests
SeccompProfile: localhostProfile type
SecretEnvSource: name optional
SecretKeySelector: key name optional
SecretProjection: items name optional
SecretVolumeSource: defaultMode items optional secretName
SecurityContext: allowPrivilegeEscalation appArmorProfile capabilities privileged procMount
  readOnlyRootFilesystem runAsGroup runAsNonRoot runAsUser seccompProfile
ServiceAccountTokenProjection: audience expirationSeconds path
ServicePort: appProtocol name nodePort port protocol targetPort
ServiceSpec: allocateLoadBalancerNodePorts clusterIP clusterIPs externalIPs externalName externalTrafficPolicy
  healthCheckNodePort internalTrafficPolicy ipFamilies ipFamilyPolicy loadBalancerClass loadBalancerIP
  loadBalancerSourceRanges ports publishNotReadyAddresses selector sessionAffinity sessionAffinityConfig
  trafficDistribution type
SessionAffinityConfig: clientIP
SleepAction: seconds
Sysctl: name value
TCPSocketAction: host port
Toleration: effect key operator tolerationSeconds value
TopologySpreadConstraint: labelSelector matchLabelKeys maxSkew minDomains nodeAffinityPolicy nodeTaintsPolicy
  topologyKey whenUnsatisfiable
TypedLocalObjectReference: apiGroup kind name
TypedObjectReference: apiGroup kind name
Volume: configMap csi downwardAPI emptyDir ephemeral hostPath image name nfs persistentVolumeClaim projected
  secret
VolumeDevice: devicePath name
VolumeMount: mountPath mountPropagation name readOnly recursiveReadOnly subPath subPathExpr
VolumeProjection: configMap downwardAPI secret serviceAccountToken
VolumeResourceRequirements: requests
WeightedPodAffinityTerm: podAffinityTerm weight
