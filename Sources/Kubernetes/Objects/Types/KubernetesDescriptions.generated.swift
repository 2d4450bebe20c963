// Written by schema/generate.py from schema/descriptions.txt. Do not edit.
// swift-format-ignore-file

/// Types, each followed by its fields: one literal, read when the first document needs it.
let kubernetesDescriptionsText: StaticString = #"""
*
 apiVersion API group and version of the object's schema.
 kind Kind of the object, in CamelCase.
 metadata Standard metadata, such as the name and labels.
 items The objects in the list.
 reason Machine-readable reason, as one CamelCase word.
 message Human-readable details.
 lastTransitionTime Time of the last change of the status.
 readOnly Whether the volume is mounted read-only.
 fsType Type of the file system on the volume, such as ext4.
 secretRef Secret that contains the credentials.
 optional Whether the pod can start if the referenced object or key is missing.
 uid Unique ID of the object; never reused.
 namespace Namespace of the object.
 name Name of the object.
 resourceVersion Opaque version of the object; compare it only for equality.
 observedGeneration Generation of the spec that this status reflects.
 spec The desired state.
 status The most recently observed state; set by the system.
 selector Label selector for the target objects.
 labelSelector Label selector for the target objects.
 user User name.
 defaultMode Permission bits for files that do not set their own mode.
 mode Permission bits of this file.
 path Path relative to the root of the volume.
meta.v1.ObjectMeta Metadata that every stored object has, such as its name, labels and timestamps.
 annotations Arbitrary key-value data for tools; selectors cannot match it.
 creationTimestamp When the object was created; set by the server.
 deletionGracePeriodSeconds Seconds that the object has to terminate gracefully after a delete request.
 deletionTimestamp Time when the object is due to be removed; set by the server on a delete request.
 finalizers Cleanup steps that block deletion; the object is removed when the list is empty.
 generateName Prefix from which the server generates a unique name if `name` is empty.
 generation Counter that increases with each change to the desired state.
 labels Key-value pairs that selectors can match.
 managedFields Records which field manager owns which fields, for server-side apply.
 name Name of the object, unique for its kind within the namespace.
 namespace Namespace of the object; empty for cluster-scoped objects.
 ownerReferences Owners of this object; it is garbage collected after all owners are deleted.
 resourceVersion Version of the object; an update that specifies an older version is rejected.
 selfLink Deprecated; not set.
 uid Unique ID of the object; an object recreated with the same name gets a new ID.
meta.v1.ManagedFieldsEntry The fields that one field manager set with one type of operation.
 apiVersion API version that the field paths refer to.
 fieldsType Format of the field set; always FieldsV1.
 fieldsV1 The fields as a tree of paths.
 manager Name of the field manager.
 operation Apply for server-side apply, or Update for all other writes.
 subresource Subresource that was written; empty for the main resource.
 time Time of the last change to this entry.
meta.v1.FieldsV1 A set of fields, stored as a tree of path elements.
meta.v1.OwnerReference A reference to an owner, which is in the same namespace or is cluster-scoped.
 apiVersion Group and version of the owner.
 blockOwnerDeletion Whether foreground deletion of the owner waits until this object is deleted.
 controller Whether the owner is this object's controller.
 kind Kind of the owner.
 name Name of the owner.
 uid ID of the owner.
meta.v1.ListMeta Metadata of a list.
 shardInfo The part of the collection that a sharded list contains.
 continue Token for requesting the next page of the list; send it back unchanged.
 remainingItemCount Number of objects after this page, if known.
 resourceVersion Resource version at which the list was read.
meta.v1.Time A point in time, in whole seconds.
meta.v1.MicroTime A point in time, in microseconds.
meta.v1.LabelSelector Selects objects by label; all requirements must match, and an empty selector matches everything.
 matchExpressions Set-based label requirements.
 matchLabels Labels that must have exactly these values.
meta.v1.LabelSelectorRequirement One condition on a label.
 key Name of the label.
 operator Comparison operator: In, NotIn, Exists or DoesNotExist.
 values Values to compare with; must be empty for Exists and DoesNotExist.
meta.v1.Condition A condition of an object.
 status True, False or Unknown.
 type Type of the condition.
meta.v1.DeleteOptions Options for a delete request.
 dryRun If set to `All`, the request is validated but nothing is changed.
 gracePeriodSeconds Seconds that the object has to terminate; 0 deletes it immediately.
 orphanDependents Deprecated; use propagationPolicy.
 preconditions Conditions that the object must meet; otherwise it is not deleted.
 propagationPolicy How dependent objects are deleted: Orphan, Background or Foreground.
meta.v1.Status Result of a request that does not return an object.
 code HTTP status code.
 details Additional details about the result.
 status Success or Failure.
resource.Quantity A number with an optional suffix: `500m` is 0.5, and `64Mi` is 64 times 2^20.
intstr.IntOrString An integer, or a string such as a port name or a percentage.
core.v1.LocalObjectReference A reference by name to an object in the same namespace.
core.v1.ObjectReference A reference to an object, or to a part of it.
 apiVersion Group and version of the object.
 fieldPath The referenced part of the object, such as spec.containers{web}.
 kind Kind of the object.
core.v1.TypedLocalObjectReference A reference by kind and name to an object in the same namespace.
 apiGroup Group of the object; empty for the core group.
core.v1.TypedObjectReference A reference by kind and name to an object, optionally in another namespace.
 apiGroup Group of the object; empty for the core group.
core.v1.Pod Containers that run together on one node and share its network address and volumes.
 spec Desired state of the pod; most fields cannot be changed after creation.
core.v1.PodTemplateSpec A template for creating pods.
 metadata Labels and annotations of the pods.
 spec Spec of the created pods.
core.v1.PodSpec The desired state of a pod.
 hostnameOverride Exact hostname of the pod. It does not affect DNS.
 schedulingGroup Not supported.
 activeDeadlineSeconds Seconds after the pod starts until it is terminated and marked as failed.
 affinity Scheduling rules that place the pod relative to nodes and other pods.
 automountServiceAccountToken Whether the service account's token is mounted in the containers.
 containers The pod's containers; at least one is required, and none can be added later.
 dnsConfig DNS settings that are merged with those from dnsPolicy.
 dnsPolicy Source of the pod's DNS settings.
 enableServiceLinks Whether containers get environment variables for the Services in the namespace.
 ephemeralContainers Debug containers added to a running pod through the ephemeralcontainers subresource.
 hostAliases Additional entries for the pod's /etc/hosts file.
 hostIPC Whether the pod shares the node's IPC namespace.
 hostNetwork Whether the pod uses the node's network namespace, including its ports.
 hostPID Whether the pod shares the node's PID namespace.
 hostUsers Whether the pod uses the node's user namespace; defaults to true.
 hostname Host name of the pod; defaults to the pod's name.
 imagePullSecrets Secrets with credentials for the registries of the images.
 initContainers Containers that run to completion, in order, before the main containers start.
 nodeName Node that the pod runs on; set by the scheduler.
 nodeSelector Labels that a node must have for the pod to run on it.
 os Operating system that the containers require.
 overhead Resources that the pod uses in addition to those of its containers.
 preemptionPolicy Whether the pod can preempt pods with a lower priority.
 priority Priority value, set from the priority class.
 priorityClassName Name of the pod's PriorityClass.
 readinessGates Conditions that must also be true for the pod to be ready.
 resourceClaims ResourceClaims that containers can reference by name.
 resources Pod-level resource requests and limits.
 restartPolicy When containers are restarted after they exit: Always, OnFailure or Never.
 runtimeClassName Runtime class that runs the pod.
 schedulerName Scheduler that places the pod.
 schedulingGates Gates that must all be removed before the pod is scheduled.
 securityContext Users, groups and kernel settings of all containers.
 serviceAccount Deprecated; use serviceAccountName.
 serviceAccountName Service account that the pod runs as.
 setHostnameAsFQDN Whether the host name is the pod's full domain name.
 shareProcessNamespace Whether the containers share one PID namespace.
 subdomain Subdomain in the pod's DNS name, between the host name and the namespace.
 terminationGracePeriodSeconds Seconds between the termination signal and SIGKILL.
 tolerations Node taints that the pod tolerates.
 topologySpreadConstraints How the pods are spread over zones, hosts or other domains.
 volumes Volumes that the containers can mount.
core.v1.PodStatus The most recently observed state of a pod.
 allocatedResources Resources that the node has allocated to the whole pod.
 extendedResourceClaimStatus The ResourceClaim that provides extended resources.
 nodeAllocatableResourceClaimStatuses CPU and memory that ResourceClaims provide.
 resources Requests and limits that apply to the whole pod.
 conditions Whether the pod is scheduled, initialized, ready and so on.
 containerStatuses State of each container.
 ephemeralContainerStatuses State of each ephemeral container.
 hostIP Address of the node.
 hostIPs IP addresses of the node, at most one per IP family.
 initContainerStatuses State of each init container.
 nominatedNodeName Node on which other pods are being preempted for this pod.
 phase Pending, Running, Succeeded, Failed or Unknown.
 podIP Address of the pod.
 podIPs IP addresses of the pod, at most one per IP family.
 qosClass Guaranteed, Burstable or BestEffort, based on the containers' requests and limits.
 resize Status of an in-place resource resize.
 resourceClaimStatuses ResourceClaims that were created for the pod.
 startTime Time when the node agent accepted the pod.
core.v1.PodCondition A condition of a pod.
 lastProbeTime Time when the condition was last checked.
 status True, False or Unknown.
 type Type of the condition, such as Ready.
core.v1.Container A container that runs in a pod.
 restartPolicyRules Rules that restart the container after certain exit codes. The first match overrides restartPolicy.
 args Arguments for the command; defaults to the image's CMD.
 command Command to run; defaults to the image's ENTRYPOINT.
 env Environment variables.
 envFrom Objects whose keys become environment variables.
 image Name of the container image.
 imagePullPolicy When the image is pulled: Always, IfNotPresent or Never.
 lifecycle Hooks that run after the container starts and before it stops.
 livenessProbe Probe that restarts the container when it fails.
 name Name of the container, unique in the pod.
 ports Ports that the container listens on; informational.
 readinessProbe Probe that removes the pod from Service endpoints while it fails.
 resizePolicy Whether an in-place resource resize restarts the container.
 resources Resource requests and limits.
 restartPolicy For init containers only: Always makes the container a sidecar.
 securityContext Users, capabilities and kernel settings of this container.
 startupProbe Probe that must succeed once before the other probes start.
 stdin Whether standard input stays open.
 stdinOnce Whether standard input closes after the first attached client disconnects.
 terminationMessagePath File whose content is reported as the container's termination message.
 terminationMessagePolicy Whether the end of the log is used as the termination message if the container fails and the file is empty.
 tty Whether the container gets a terminal.
 volumeDevices Volumes that the container sees as block devices.
 volumeMounts Volumes that are mounted in the container.
 workingDir Working directory of the command.
core.v1.EphemeralContainer A container that is added to a running pod for debugging, and never restarted.
 restartPolicyRules Not allowed for ephemeral containers.
 args Arguments for the command; defaults to the image's CMD.
 command Command to run; defaults to the image's ENTRYPOINT.
 env Environment variables.
 envFrom Objects whose keys become environment variables.
 image Name of the container image.
 imagePullPolicy When the image is pulled: Always, IfNotPresent or Never.
 lifecycle Not allowed for ephemeral containers.
 livenessProbe Not allowed for ephemeral containers.
 name Name of the container, unique in the pod.
 ports Not allowed for ephemeral containers.
 readinessProbe Not allowed for ephemeral containers.
 resizePolicy Whether an in-place resource resize restarts the container.
 resources Not allowed: an ephemeral container uses the pod's spare resources.
 restartPolicy Not allowed: an ephemeral container is never restarted.
 securityContext Users, capabilities and kernel settings of this container.
 startupProbe Not allowed for ephemeral containers.
 stdin Whether standard input stays open.
 stdinOnce Whether standard input closes after the first attached client disconnects.
 targetContainerName Container whose process namespace this container joins.
 terminationMessagePath File whose content is reported as the container's termination message.
 terminationMessagePolicy Whether the end of the log is used as the termination message if the container fails and the file is empty.
 tty Whether the container gets a terminal.
 volumeDevices Volumes that the container sees as block devices.
 volumeMounts Volumes that are mounted in the container; subPath is not allowed.
 workingDir Working directory of the command.
core.v1.ContainerPort A port that a container listens on.
 containerPort Port number, 1 to 65535.
 hostIP Address of the node that the host port is bound to.
 hostPort Port on the node that is forwarded to this container port.
 name Name of the port, unique in the pod; services can refer to it.
 protocol TCP, UDP or SCTP.
core.v1.ContainerResizePolicy Whether an in-place resize of one resource restarts the container.
 resourceName The resource: cpu or memory.
 restartPolicy NotRequired, or RestartContainer.
core.v1.EnvVar One environment variable.
 name Name of the variable.
 value Value of the variable; $(NAME) expands to a variable defined earlier.
 valueFrom Source of the value, as an alternative to `value`.
core.v1.EnvVarSource Source of a variable's value; set exactly one field.
 fileKeyRef A variable in a file of an emptyDir volume.
 configMapKeyRef A key of a ConfigMap.
 fieldRef A field of the pod.
 resourceFieldRef A request or limit of a container.
 secretKeyRef A key of a Secret.
core.v1.EnvFromSource Keys that become environment variables.
 configMapRef ConfigMap to read the keys from.
 prefix Prefix added to each variable name.
 secretRef Secret to read the keys from.
core.v1.ConfigMapEnvSource A ConfigMap whose keys become variables.
core.v1.SecretEnvSource A Secret whose keys become variables.
core.v1.ConfigMapKeySelector One key of a ConfigMap.
 key The key.
core.v1.SecretKeySelector One key of a Secret.
 key The key.
core.v1.ObjectFieldSelector One field of the pod.
 fieldPath The field, such as metadata.name.
core.v1.ResourceFieldSelector One request or limit of a container.
 containerName Name of the container; required only for volumes.
 divisor Unit in which the value is reported.
 resource Resource to report, such as limits.cpu.
core.v1.ResourceRequirements Resources of a container.
 claims Entries of the pod's resourceClaims that the container uses.
 limits Maximum resources that the container can use.
 requests Resources reserved for the container; defaults to the limits.
core.v1.VolumeResourceRequirements Storage requirements of a volume.
 limits Maximum storage size.
 requests Minimum storage size.
core.v1.ResourceClaim A reference to an entry in the pod's resourceClaims.
 name Name of the entry in the pod's resourceClaims.
 request Name of a request in the ResourceClaim; defaults to all requests.
core.v1.Lifecycle Hooks that run when a container starts and stops.
 postStart Runs immediately after the container starts; if it fails, the container is killed.
 preStop Runs before the termination signal is sent.
 stopSignal Signal that stops the container; defaults to the image's stop signal.
core.v1.LifecycleHandler The action of a hook; set exactly one field.
 exec Runs a command in the container.
 httpGet Sends an HTTP GET request.
 sleep Waits for a fixed time.
 tcpSocket No longer supported.
core.v1.Probe A periodic health check of a container.
 exec Runs a command in the container; exit code 0 is a success.
 failureThreshold Number of consecutive failures after which the probe is considered failed.
 grpc Calls the gRPC health service.
 httpGet Sends an HTTP GET request; status 200 to 399 is a success.
 initialDelaySeconds Seconds from the container's start to the first check.
 periodSeconds Seconds between checks.
 successThreshold Number of consecutive successes after which a failed probe is considered successful.
 tcpSocket Opens a TCP connection.
 terminationGracePeriodSeconds Seconds between the termination signal and SIGKILL when this probe fails.
 timeoutSeconds Seconds after which a check times out.
core.v1.ExecAction A command that is run in the container.
 command Program and arguments; no shell is involved.
core.v1.GRPCAction A request to a gRPC health service.
 port Port number.
 service Service name to send in the request.
core.v1.HTTPGetAction An HTTP GET request.
 host Host to connect to; defaults to the pod's address.
 httpHeaders Header fields of the request.
 path Path of the request.
 port Number or name of the port.
 scheme HTTP or HTTPS.
core.v1.HTTPHeader One header field.
 name Name of the field.
 value The value.
core.v1.TCPSocketAction A TCP connection attempt.
 host Host to connect to; defaults to the pod's address.
 port Number or name of the port.
core.v1.SleepAction A pause.
 seconds Number of seconds to wait.
core.v1.SecurityContext Users, capabilities and kernel settings of one container.
 allowPrivilegeEscalation Whether a process can gain more privileges than its parent.
 appArmorProfile AppArmor profile of the container.
 capabilities Capabilities added and dropped.
 privileged Whether the container has all privileges of root on the node.
 procMount How /proc is mounted: Default or Unmasked.
 readOnlyRootFilesystem Whether the root file system is read-only.
 runAsGroup Group ID that the process runs as.
 runAsNonRoot Whether the container must not run as root; if it would, it fails to start.
 runAsUser User ID that the process runs as.
 seLinuxOptions SELinux label of the container.
 seccompProfile Seccomp profile that restricts system calls.
 windowsOptions Settings for Windows.
core.v1.PodSecurityContext Users, groups and kernel settings of all containers of a pod.
 appArmorProfile AppArmor profile of the containers.
 fsGroup Group that owns the volumes' files.
 fsGroupChangePolicy When the ownership of files is changed: Always or OnRootMismatch.
 runAsGroup Group ID that processes run as.
 runAsNonRoot Whether containers must not run as root; if one would, it fails to start.
 runAsUser User ID that processes run as.
 seLinuxChangePolicy How volumes get the SELinux label: MountOption or Recursive.
 seLinuxOptions SELinux label of the containers.
 seccompProfile Seccomp profile that restricts system calls.
 supplementalGroups Additional group IDs of the processes.
 supplementalGroupsPolicy Whether groups defined in the image also apply: Merge or Strict.
 sysctls Kernel settings of the pod's namespaces.
 windowsOptions Settings for Windows.
core.v1.AppArmorProfile An AppArmor profile.
 localhostProfile Name of a profile loaded on the node.
 type RuntimeDefault, Localhost or Unconfined.
core.v1.SeccompProfile Seccomp profile that restricts system calls.
 localhostProfile File of the profile on the node.
 type RuntimeDefault, Localhost or Unconfined.
core.v1.SELinuxOptions An SELinux label.
 level SELinux level.
 role SELinux role.
 type SELinux type.
 user SELinux user.
core.v1.WindowsSecurityContextOptions Settings for containers on Windows.
 gmsaCredentialSpec Content of the group managed service account (GMSA) credential spec.
 gmsaCredentialSpecName Name of the GMSA credential spec.
 hostProcess Whether the container runs as a Windows HostProcess container.
 runAsUserName Windows user name that the process runs as.
core.v1.Capabilities Linux capabilities of a container.
 add Capabilities that are added.
 drop Capabilities that are removed.
core.v1.Sysctl One kernel setting.
 name Name of the setting.
 value The value.
core.v1.VolumeDevice A volume that a container sees as a block device.
 devicePath Path of the device in the container.
 name Name of a PersistentVolumeClaim volume in the pod.
core.v1.VolumeMount A volume that is mounted in a container.
 mountPath Directory in the container.
 mountPropagation How mounts propagate between the node and the container.
 name Name of a volume in the pod.
 recursiveReadOnly Whether mounts below it are read-only too.
 subPath Directory of the volume that is mounted instead of its root.
 subPathExpr Same as subPath, but expands environment variables.
core.v1.VolumeMountStatus How a volume is mounted.
 volumeStatus Status that is specific to the type of the volume.
 mountPath Directory in the container.
 name Name of a volume in the pod.
 recursiveReadOnly Whether mounts below it are read-only too.
core.v1.Affinity Rules that draw a pod to nodes and other pods, or keep it away.
 nodeAffinity Rules about nodes.
 podAffinity Rules that place the pod in the same domain as other pods.
 podAntiAffinity Rules that keep the pod out of domains with other pods.
core.v1.NodeAffinity Rules about nodes.
 preferredDuringSchedulingIgnoredDuringExecution Weighted preferences for nodes.
 requiredDuringSchedulingIgnoredDuringExecution Requirements that a node must meet when the pod is scheduled.
core.v1.PodAffinity Rules that place the pod in the same domain as other pods.
 preferredDuringSchedulingIgnoredDuringExecution Weighted preferences.
 requiredDuringSchedulingIgnoredDuringExecution Requirements that must be met when the pod is scheduled.
core.v1.PodAntiAffinity Rules that keep the pod out of domains with other pods.
 preferredDuringSchedulingIgnoredDuringExecution Weighted preferences.
 requiredDuringSchedulingIgnoredDuringExecution Requirements that must be met when the pod is scheduled.
core.v1.PreferredSchedulingTerm A weighted preference for nodes.
 preference Conditions that a preferred node meets.
 weight Weight of the preference, 1 to 100.
core.v1.WeightedPodAffinityTerm A weighted preference that refers to other pods.
 podAffinityTerm The pods and topology domain that the preference refers to.
 weight Weight of the preference, 1 to 100.
core.v1.PodAffinityTerm A set of pods, and the topology key that defines their domain.
 labelSelector Labels of the pods.
 matchLabelKeys Label keys whose values must match those of this pod.
 mismatchLabelKeys Labels whose values must differ from those of this pod.
 namespaceSelector Labels of the namespaces that the pods are in.
 namespaces Names of the namespaces that the pods are in.
 topologyKey Node label key; nodes with the same value form one domain.
core.v1.NodeSelector Selects nodes that match at least one term.
 nodeSelectorTerms The terms.
core.v1.NodeSelectorTerm Conditions on a node; all must match.
 matchExpressions Conditions on labels.
 matchFields Conditions on fields, such as metadata.name.
core.v1.NodeSelectorRequirement One condition on a node.
 key Label or field.
 operator In, NotIn, Exists, DoesNotExist, Gt or Lt.
 values Values to compare with.
core.v1.Toleration Allows a pod to run on nodes with a matching taint.
 effect Effect of the taint; if empty, all effects match.
 key Key of the taint; if empty, all keys match.
 operator Equal, or Exists for any value.
 tolerationSeconds Seconds that the pod stays after the taint is added; unlimited by default.
 value Value of the taint.
core.v1.Taint Keeps pods off a node unless they tolerate it.
 effect NoSchedule, PreferNoSchedule or NoExecute.
 key Key of the taint.
 timeAdded When the taint was added.
 value Value of the taint.
core.v1.TopologySpreadConstraint How evenly pods are spread over domains.
 labelSelector Selects the pods that are counted.
 matchLabelKeys Label keys whose values must match those of this pod.
 maxSkew Maximum difference in the number of pods between two domains.
 minDomains Minimum number of domains.
 nodeAffinityPolicy Whether nodes excluded by the pod's node affinity are counted.
 nodeTaintsPolicy Whether nodes with taints that the pod does not tolerate are counted.
 topologyKey Node label key; nodes with the same value form one domain.
 whenUnsatisfiable DoNotSchedule, or ScheduleAnyway.
core.v1.PodDNSConfig Resolver settings.
 nameservers IP addresses of DNS servers.
 options Options of the resolver.
 searches DNS search domains.
core.v1.PodDNSConfigOption One option of the resolver.
 name Name of the option.
 value Value of the option, if any.
core.v1.HostAlias One line of the hosts file.
 hostnames Host names for the IP address.
 ip The address.
core.v1.PodOS Operating system of a pod's containers.
 name linux or windows.
core.v1.PodReadinessGate A condition that must be true for the pod to be ready.
 conditionType Type of the condition.
core.v1.PodResourceClaim A ResourceClaim that the pod's containers can reference.
 name Name of the entry in the pod's resourceClaims.
 resourceClaimName Name of an existing ResourceClaim.
 resourceClaimTemplateName Template from which a ResourceClaim is created.
core.v1.PodResourceClaimStatus The ResourceClaim that was created for a pod.
 name Name of the entry in the pod's resourceClaims.
 resourceClaimName Name of the created ResourceClaim.
core.v1.PodSchedulingGate A gate that blocks scheduling until it is removed.
 name Name of the gate.
core.v1.HostIP An address of a node.
 ip The address.
core.v1.PodIP An address of a pod.
 ip The address.
core.v1.ContainerStatus State of one container.
 allocatedResources Resources that the node allocated to the container.
 allocatedResourcesStatus Health of devices that the container uses.
 containerID Runtime name and ID of the container.
 image Image that the container runs.
 imageID ID of that image.
 lastState The container's previous termination state.
 name Name of the container.
 ready Whether the container passes its readiness probe.
 resources Resource requests and limits currently in effect.
 restartCount Number of times that the container was restarted.
 started Whether the container has passed its startup probe.
 state Waiting, running or terminated.
 stopSignal Signal that stops the container.
 user User and groups that the container's first process started with.
 volumeMounts How the volumes are mounted.
core.v1.ContainerState State of a container; only one field is set.
 running Details of a running container.
 terminated Details of a terminated container.
 waiting Details of a container that has not started.
core.v1.ContainerStateRunning A running container.
 startedAt Time when the container started.
core.v1.ContainerStateTerminated A terminated container.
 containerID Runtime name and ID of the container.
 exitCode Exit code of the container's first process.
 finishedAt Time when the container terminated.
 signal Signal that terminated the container.
 startedAt Time when the container started.
core.v1.ContainerStateWaiting A container that has not started.
core.v1.ContainerUser Users and groups of a container's first process.
 linux User and groups on Linux.
core.v1.LinuxContainerUser Users and groups of a process on Linux.
 gid Primary group ID.
 supplementalGroups Additional group IDs.
 uid User ID.
core.v1.ResourceStatus Health of the devices of one resource.
 name The resource.
 resources Health of each device.
core.v1.ResourceHealth Health of one device.
 message Details about the health of the device.
 health Healthy, Unhealthy or Unknown.
 resourceID ID of the device.
core.v1.Volume A directory or device that containers can mount; set exactly one source.
 awsElasticBlockStore An AWS disk, provided by its CSI driver.
 azureDisk An Azure disk, provided by its CSI driver.
 azureFile An Azure file share, provided by its CSI driver.
 cephfs A CephFS directory; no longer supported.
 cinder An OpenStack disk, provided by its CSI driver.
 configMap Files from a ConfigMap.
 csi A volume that a CSI driver creates for the pod.
 downwardAPI Files that contain information about the pod.
 emptyDir A temporary directory that is deleted with the pod.
 ephemeral A volume whose PersistentVolumeClaim is created and deleted with the pod.
 fc A Fibre Channel disk.
 flexVolume A volume of a driver program on the node; deprecated.
 flocker A Flocker dataset; no longer supported.
 gcePersistentDisk A Google Compute Engine disk, provided by its CSI driver.
 gitRepo A clone of a repository; deprecated.
 glusterfs A volume provided by GlusterFS; no longer supported.
 hostPath A file or directory on the node.
 image The files of an image.
 iscsi An iSCSI disk.
 name Name of the volume, unique in the pod.
 nfs A directory on an NFS server.
 persistentVolumeClaim The volume bound to a PersistentVolumeClaim.
 photonPersistentDisk A disk provided by Photon; no longer supported.
 portworxVolume A Portworx volume, provided by its CSI driver.
 projected Files from several sources in one directory.
 quobyte A volume provided by Quobyte; no longer supported.
 rbd A Ceph block device; no longer supported.
 scaleIO A volume provided by ScaleIO; no longer supported.
 secret Files from a Secret.
 storageos A volume provided by StorageOS; no longer supported.
 vsphereVolume A vSphere disk, provided by its CSI driver.
core.v1.AWSElasticBlockStoreVolumeSource A disk provided by AWS.
 partition Partition to mount.
 volumeID ID of the disk.
core.v1.AzureDiskVolumeSource A disk provided by Azure.
 cachingMode None, ReadOnly or ReadWrite.
 diskName Name of the disk.
 diskURI URI of the disk.
 kind Shared, Dedicated or Managed.
core.v1.AzureFileVolumeSource An Azure file share.
 secretName Secret with the account's name and key.
 shareName Name of the share.
core.v1.CephFSVolumeSource A CephFS directory.
 monitors Addresses of the monitors.
 secretFile File with the key.
core.v1.CinderVolumeSource A disk provided by OpenStack.
 volumeID ID of the disk.
core.v1.ConfigMapVolumeSource Files from a ConfigMap.
 items Maps keys to file paths; by default, each key becomes a file with the same name.
 name The ConfigMap.
core.v1.SecretVolumeSource Files from a Secret.
 items Maps keys to file paths; by default, each key becomes a file with the same name.
 secretName The Secret.
core.v1.KeyToPath Maps a key to a file path.
 key The key.
core.v1.CSIVolumeSource A volume that a CSI driver creates for the pod.
 driver Name of the driver.
 nodePublishSecretRef Secret that is passed to the driver.
 volumeAttributes Driver-specific settings.
core.v1.DownwardAPIVolumeSource Files that contain information about the pod.
 items The files.
core.v1.DownwardAPIVolumeFile A file that contains one piece of information about the pod.
 fieldRef Field of the pod.
 resourceFieldRef Request or limit of a container.
core.v1.EmptyDirVolumeSource A temporary directory that is deleted with the pod.
 medium Empty for the node's disk, or Memory.
 sizeLimit Maximum size of the directory.
core.v1.EphemeralVolumeSource A volume whose PersistentVolumeClaim is created and deleted with the pod.
 volumeClaimTemplate Template for the PersistentVolumeClaim.
core.v1.PersistentVolumeClaimTemplate A template for a PersistentVolumeClaim.
 metadata Labels and annotations of the PersistentVolumeClaim.
 spec The requested volume.
core.v1.PersistentVolumeClaimSpec The requested volume.
 accessModes Required access modes, such as ReadWriteOnce.
 dataSource Snapshot or PersistentVolumeClaim to populate the volume from.
 dataSourceRef Object to populate the volume from, optionally in another namespace.
 resources Requested storage size.
 selector Labels of the volumes that may be bound.
 storageClassName StorageClass that provisions the volume; the default class if unset, and no class if empty.
 volumeAttributesClassName Class of attributes that can change later.
 volumeMode Filesystem or Block.
 volumeName Volume that is bound.
core.v1.FCVolumeSource A Fibre Channel disk.
 lun Logical unit number.
 targetWWNs Names of the targets.
 wwids IDs of the disk, as an alternative to targetWWNs and lun.
core.v1.FlexVolumeSource A volume of a driver program on the node.
 driver Name of the driver.
 options Driver-specific settings.
core.v1.FlockerVolumeSource A Flocker dataset.
 datasetName Name of the dataset.
 datasetUUID ID of the dataset.
core.v1.GCEPersistentDiskVolumeSource A disk provided by Google.
 partition Partition to mount.
 pdName Name of the disk.
core.v1.GitRepoVolumeSource A clone of a repository.
 directory Directory of the clone.
 repository URL of the repository.
 revision Commit that is checked out.
core.v1.GlusterfsVolumeSource A volume provided by GlusterFS.
 endpoints Endpoints object with the servers.
core.v1.HostPathVolumeSource A file or directory on the node.
 path Path on the node.
 type Required type of the path, and whether it is created, such as DirectoryOrCreate.
core.v1.ImageVolumeSource The files of an image.
 pullPolicy When the image is pulled: Always, IfNotPresent or Never.
 reference The image.
core.v1.ISCSIVolumeSource An iSCSI disk.
 chapAuthDiscovery Whether discovery is authenticated by CHAP.
 chapAuthSession Whether sessions are authenticated by CHAP.
 initiatorName Name of the initiator.
 iqn Name of the target.
 iscsiInterface iSCSI interface to use; `default` if unset.
 lun Logical unit number.
 portals Additional addresses of the target.
 targetPortal Address of the target.
core.v1.NFSVolumeSource A directory on an NFS server.
 path Directory that the server exports.
 server Host name or address of the server.
core.v1.PersistentVolumeClaimVolumeSource The volume bound to a PersistentVolumeClaim.
 claimName Name of a PersistentVolumeClaim in the pod's namespace.
core.v1.PhotonPersistentDiskVolumeSource A disk provided by Photon.
 pdID ID of the disk.
core.v1.PortworxVolumeSource A volume provided by Portworx.
 volumeID ID of the volume.
core.v1.ProjectedVolumeSource Files from several sources in one directory.
 sources The sources.
core.v1.VolumeProjection One source of files; set exactly one field.
 podCertificate Not supported.
 clusterTrustBundle Certificates to trust.
 configMap Files from a ConfigMap.
 downwardAPI Files that contain information about the pod.
 secret Files from a Secret.
 serviceAccountToken A token of the pod's service account.
core.v1.ClusterTrustBundleProjection A file with certificates to trust.
 labelSelector Labels of the bundles.
 name One bundle by name.
 signerName Selects the bundles of this signer.
core.v1.ConfigMapProjection Files from a ConfigMap.
 items Maps keys to file paths; by default, each key becomes a file with the same name.
 name The ConfigMap.
core.v1.SecretProjection Files from a Secret.
 items Maps keys to file paths; by default, each key becomes a file with the same name.
 name The Secret.
core.v1.DownwardAPIProjection Files that contain information about the pod.
 items The files.
core.v1.ServiceAccountTokenProjection A token for the pod's service account, renewed before it expires.
 audience Intended audience of the token; defaults to the API server.
 expirationSeconds Lifetime of the token, in seconds.
core.v1.QuobyteVolumeSource A volume provided by Quobyte.
 group Group that is used for access.
 registry Addresses of the registry.
 tenant Owner of the volume.
 volume Name of the volume.
core.v1.RBDVolumeSource A Ceph block device.
 image Name of the image.
 keyring File with the key.
 monitors Addresses of the monitors.
 pool Pool of the image.
core.v1.ScaleIOVolumeSource A volume provided by ScaleIO.
 gateway Address of the gateway.
 protectionDomain Domain of the storage.
 sslEnabled Whether TLS is used.
 storageMode ThickProvisioned or ThinProvisioned.
 storagePool Pool of the volume.
 system Name of the storage system.
 volumeName Name of the volume.
core.v1.StorageOSVolumeSource A volume provided by StorageOS.
 volumeName Name of the volume.
 volumeNamespace Namespace of the volume in StorageOS.
core.v1.VsphereVirtualDiskVolumeSource A disk provided by vSphere.
 storagePolicyID ID of the storage policy.
 storagePolicyName Name of the storage policy.
 volumePath Path of the disk.
apps.v1.Deployment Runs a number of identical pods and replaces them gradually when the template changes.
apps.v1.DeploymentSpec The desired state of a Deployment.
 minReadySeconds Seconds that a new pod must be ready before it counts as available.
 paused Whether rollouts of template changes are paused.
 progressDeadlineSeconds Seconds without progress after which a rollout is reported as failed.
 replicas Desired number of pods; defaults to 1.
 revisionHistoryLimit Number of old ReplicaSets that are kept for rollbacks.
 selector Label selector for the managed pods; immutable.
 strategy How old pods are replaced by new ones.
 template Template for the pods.
apps.v1.DeploymentStrategy How old pods are replaced by new ones.
 rollingUpdate Limits for a rolling update.
 type RollingUpdate, or Recreate to delete all old pods first.
apps.v1.RollingUpdateDeployment Limits for a rolling update.
 maxSurge Maximum pods above the desired count, as a number or percentage.
 maxUnavailable Maximum unavailable pods, as a number or percentage of the desired count.
apps.v1.DeploymentStatus The most recently observed state of a Deployment.
 availableReplicas Number of pods that have been ready for minReadySeconds.
 collisionCount Number of ReplicaSet name collisions.
 conditions Whether the Deployment is available and progressing.
 readyReplicas Number of ready pods.
 replicas Total number of pods.
 terminatingReplicas Number of pods that are being deleted.
 unavailableReplicas Number of pods still needed for full availability.
 updatedReplicas Number of pods with the current template.
apps.v1.DeploymentCondition A condition of a Deployment.
 lastUpdateTime Time when the condition was last updated.
 status True, False or Unknown.
 type Available, Progressing or ReplicaFailure.
apps.v1.ReplicaSet Runs a number of identical pods; usually created by a Deployment.
apps.v1.ReplicaSetSpec The desired state of a ReplicaSet.
 minReadySeconds Seconds that a new pod must be ready before it counts as available.
 replicas Desired number of pods; defaults to 1.
 selector Label selector for the managed pods; immutable.
 template Template for the pods.
apps.v1.ReplicaSetStatus The most recently observed state of a ReplicaSet.
 availableReplicas Number of pods that have been ready for minReadySeconds.
 conditions Reports failures to create or delete pods.
 fullyLabeledReplicas Number of pods that have all labels of the template.
 readyReplicas Number of ready pods.
 replicas Total number of pods.
 terminatingReplicas Number of pods that are being deleted.
apps.v1.ReplicaSetCondition A condition of a ReplicaSet.
 status True, False or Unknown.
 type Type of the condition, such as ReplicaFailure.
core.v1.Service A stable address for a changing set of pods.
core.v1.ServiceSpec The pods behind a Service, and how the Service is exposed.
 allocateLoadBalancerNodePorts Whether a LoadBalancer Service gets node ports.
 clusterIP IP address inside the cluster; None for a headless Service.
 clusterIPs IP addresses inside the cluster, at most one per IP family.
 externalIPs Additional IP addresses on which nodes accept traffic for the Service.
 externalName DNS name that an ExternalName Service is an alias for.
 externalTrafficPolicy Whether traffic from outside may go to other nodes: Cluster or Local.
 healthCheckNodePort Port on each node that reports whether the node has a ready endpoint.
 internalTrafficPolicy Whether traffic from inside may go to other nodes: Cluster or Local.
 ipFamilies Families of the addresses: IPv4, IPv6.
 ipFamilyPolicy SingleStack, PreferDualStack or RequireDualStack.
 loadBalancerClass The load balancer implementation to use; immutable.
 loadBalancerIP Requested IP address of the load balancer; deprecated.
 loadBalancerSourceRanges Client address ranges that can use the load balancer.
 ports Ports of the Service.
 publishNotReadyAddresses Whether pods that are not ready are treated as ready endpoints.
 selector Labels of the pods; if unset, you manage the endpoints yourself.
 sessionAffinity Whether a client is always sent to the same pod: None or ClientIP.
 sessionAffinityConfig Settings for session affinity.
 trafficDistribution Which endpoints are preferred, such as PreferClose.
 type ClusterIP, NodePort, LoadBalancer or ExternalName.
core.v1.ServicePort One port of a Service.
 appProtocol Application protocol of the port, as a hint for proxies.
 name Name of the port; required if there are several ports.
 nodePort Port on each node that is forwarded to this port.
 port Port of the Service.
 protocol TCP, UDP or SCTP.
 targetPort Number or name of the port on the pods; defaults to `port`.
core.v1.SessionAffinityConfig Settings for session affinity.
 clientIP Settings for affinity by client IP address.
core.v1.ClientIPConfig Affinity by the client's address.
 timeoutSeconds Duration of the affinity, in seconds.
core.v1.ServiceStatus The most recently observed state of a Service.
 conditions Current conditions of the Service.
 loadBalancer Addresses of the load balancer.
core.v1.LoadBalancerStatus The status of a load balancer.
 ingress IP addresses or host names of the load balancer.
core.v1.LoadBalancerIngress One address of a load balancer.
 hostname Domain name.
 ip Address.
 ipMode VIP if traffic arrives with this destination address, or Proxy if it does not.
 ports Ports that are served, and their errors.
core.v1.PortStatus One port of a load balancer.
 error Reason why the port is not served.
 port Port number.
 protocol TCP, UDP or SCTP.
discovery.v1.EndpointSlice Some of the addresses behind a Service.
 addressType IPv4, IPv6 or FQDN; immutable.
 endpoints The endpoints; 1,000 at most.
 ports Ports of every endpoint; 100 at most.
discovery.v1.Endpoint One pod or host behind a Service.
 addresses Addresses of the endpoint; only the first is used.
 conditions Whether the endpoint can receive traffic.
 deprecatedTopology Topology labels from an older API version; deprecated.
 hints Hints about which zones or nodes should prefer the endpoint.
 hostname Host name of the endpoint within the Service.
 nodeName Node that hosts the endpoint.
 targetRef Object that provides the endpoint, such as a pod.
 zone Zone of the endpoint.
discovery.v1.EndpointConditions Whether an endpoint can receive traffic.
 ready Whether the endpoint is ready and not terminating.
 serving Whether the endpoint is ready, even if it is terminating.
 terminating Whether the endpoint is terminating.
discovery.v1.EndpointHints Hints about which zones or nodes should prefer an endpoint.
 forNodes Nodes that should prefer the endpoint.
 forZones Zones that should prefer the endpoint.
discovery.v1.ForNode A node that should prefer the endpoint.
 name Name of the node.
discovery.v1.ForZone A zone that should prefer the endpoint.
 name Name of the zone.
discovery.v1.EndpointPort One port of the endpoints.
 appProtocol Application protocol of the port, as a hint for proxies.
 name Name of the port, as in the Service.
 port Port number.
 protocol TCP, UDP or SCTP.
core.v1.ConfigMap Configuration data for pods, as key-value pairs.
 binaryData Binary values, encoded in base64.
 data UTF-8 string values.
 immutable Whether changes to the data are forbidden.
core.v1.Secret Sensitive data for pods, as key-value pairs.
 data Values, in base64.
 immutable Whether changes to the data are forbidden.
 stringData Write-only string values, which are merged into `data`.
 type Type of the Secret, such as kubernetes.io/tls; immutable.
core.v1.ServiceAccount An identity for the processes in a pod.
 automountServiceAccountToken Whether the token is mounted in pods that use this service account.
 imagePullSecrets Registry credentials for pods that use this service account.
 secrets Secrets that pods with this service account can use.
core.v1.Namespace A scope for object names; deleting it deletes all objects in it.
core.v1.NamespaceSpec The desired state of a namespace.
 finalizers Cleanup steps that must complete before the namespace is removed.
core.v1.NamespaceStatus The most recently observed state of a namespace.
 conditions Conditions that report why deletion is blocked.
 phase Active or Terminating.
core.v1.NamespaceCondition A condition that reports why deletion of a namespace is blocked.
 status True, False or Unknown.
 type Type of the condition.
core.v1.Event A report of something that happened to an object; stored for a limited time.
 action Action that was taken or that failed.
 count Number of occurrences.
 eventTime Time when the event was first observed.
 firstTimestamp Time of the first occurrence.
 involvedObject Object that the event is about.
 lastTimestamp Time of the last occurrence.
 related A second object that is related to the event.
 reportingComponent Component that reported the event, such as example.com/controller.
 reportingInstance Instance of the reporting component.
 series Count and last occurrence of a repeated event.
 source Component that reported the event.
 type Normal or Warning.
core.v1.EventSeries Repetitions of an event.
 count Number of occurrences.
 lastObservedTime Time of the last occurrence.
core.v1.EventSource The component that reported an event.
 component Name of the component.
 host Node that the component runs on.
core.v1.Node A host that runs pods.
core.v1.NodeSpec The desired state of a node.
 configSource No longer supported.
 externalID No longer used.
 podCIDR IP range for the node's pods.
 podCIDRs IP ranges for the node's pods, at most one per IP family.
 providerID ID of the host at its cloud provider.
 taints Taints that keep pods off the node unless they tolerate them.
 unschedulable Whether scheduling of new pods on the node is disabled.
core.v1.NodeStatus The most recently observed state of a node.
 declaredFeatures Optional features that the node supports.
 addresses IP addresses and host names of the node.
 allocatable Resources that are available for pods.
 capacity Total resources of the node.
 conditions Whether the node is ready, and whether it is under resource pressure.
 config No longer supported.
 daemonEndpoints Ports of the node agent.
 features Features of the node's container runtime.
 images Images stored on the node.
 nodeInfo Kernel, runtime and versions.
 phase No longer used.
 runtimeHandlers Available runtime handlers.
 volumesAttached Volumes that are attached.
 volumesInUse Volumes that pods mount.
core.v1.NodeConfigSource No longer supported.
 configMap No longer supported.
core.v1.ConfigMapNodeConfigSource No longer supported.
 kubeletConfigKey Key of the ConfigMap.
core.v1.NodeConfigStatus No longer supported.
 active Configuration in use.
 assigned Requested configuration.
 error Description of the configuration error.
 lastKnownGood Configuration to fall back to.
core.v1.NodeAddress An address of a node.
 address The address or name.
 type Hostname, InternalIP, ExternalIP, InternalDNS or ExternalDNS.
core.v1.NodeCondition A condition of a node.
 lastHeartbeatTime Time when the node last reported the condition.
 status True, False or Unknown.
 type Type of the condition, such as Ready.
core.v1.NodeDaemonEndpoints Ports of a node's agent.
 kubeletEndpoint Port that the node agent listens on.
core.v1.DaemonEndpoint One port of an agent.
 Port Port number.
core.v1.NodeFeatures Features of a node's container runtime.
 supplementalGroupsPolicy Whether the runtime supports supplementalGroupsPolicy.
core.v1.ContainerImage An image on a node.
 names Names of the image.
 sizeBytes Size of the image in bytes.
core.v1.NodeSystemInfo Kernel, runtime and versions of a node.
 architecture CPU architecture.
 bootID Boot ID, which changes on each reboot.
 containerRuntimeVersion Runtime and its version.
 kernelVersion Version of the kernel.
 kubeProxyVersion Version of the proxy; deprecated and unreliable.
 kubeletVersion Version of the node agent.
 machineID Machine ID of the operating system installation.
 operatingSystem Operating system.
 osImage Name and version of the operating system.
 swap Swap space of the node.
 systemUUID UUID of the hardware.
core.v1.NodeSwapStatus Swap space of a node.
 capacity Bytes of swap.
core.v1.NodeRuntimeHandler A runtime of a node.
 features Features of the runtime handler.
 name Name of the handler; empty for the default handler.
core.v1.NodeRuntimeHandlerFeatures Features of a runtime handler.
 recursiveReadOnlyMounts Whether the handler supports recursive read-only mounts.
 userNamespaces Whether the handler supports user namespaces.
core.v1.AttachedVolume A volume that is attached to a node.
 devicePath Path of the device.
 name Name of the volume.
coordination.v1.Lease A time-limited lock, used for leader election and node heartbeats.
coordination.v1.LeaseSpec The holder and duration of a lease.
 acquireTime Time when the holder acquired the lease.
 holderIdentity Identity of the current holder.
 leaseDurationSeconds Seconds after the last renewal until another candidate can acquire the lease.
 leaseTransitions Number of times that the holder changed.
 preferredHolder Preferred next holder.
 renewTime Time when the holder last renewed the lease.
 strategy How the next holder is chosen.
meta.v1.ShardInfo The part of a collection that a sharded list contains.
 selector Selector of the part.
core.v1.ContainerRestartRule An action that is taken when a container exits.
 action Restart, or RestartAllContainers.
 exitCodes Exit codes to which the rule applies.
core.v1.ContainerRestartRuleOnExitCodes A condition on the exit code of a container.
 operator In or NotIn.
 values The exit codes.
core.v1.FileKeySelector A variable in a file that has NAME='value' lines.
 key Name of the variable in the file.
 optional Whether the container starts if the file or the variable is missing.
 path Path of the file in the volume.
 volumeName Name of the emptyDir volume.
core.v1.PodSchedulingGroup A group of pods that are scheduled together. Not supported.
 podGroupName Name of the group.
core.v1.PodCertificateProjection A certificate that is issued to the pod. Not supported.
 certificateChainPath Path of the certificate chain.
 credentialBundlePath Path of a file with the key and the chain.
 keyPath Path of the private key.
 keyType Algorithm of the key.
 maxExpirationSeconds Maximum lifetime of the certificate.
 signerName Signer that issues the certificate.
 userAnnotations Additional information for the signer.
core.v1.VolumeStatus Status that is specific to the type of a volume.
 image Status of an image volume.
core.v1.ImageVolumeStatus Status of an image volume.
 imageRef The image by its digest.
core.v1.PodExtendedResourceClaimStatus The ResourceClaim that provides a pod's extended resources.
 requestMappings The request for each container and resource.
 resourceClaimName Name of the ResourceClaim.
core.v1.ContainerExtendedResourceRequest The request that provides an extended resource to a container.
 containerName Name of the container.
 requestName Name of the request in the ResourceClaim.
 resourceName Name of the extended resource.
core.v1.NodeAllocatableResourceClaimStatus CPU and memory that a ResourceClaim provides.
 containers Containers that use the claim.
 resourceClaimName Name of the ResourceClaim.
 resources Amounts that the claim provides.
resource.v1.DeviceClass A category of devices that ResourceClaims can request.
resource.v1.ResourceClaim A request for devices, and the devices that were allocated for it.
resource.v1.ResourceClaimTemplate A template from which each pod gets its own ResourceClaim.
resource.v1.ResourceSlice Devices that a driver offers.
"""#
