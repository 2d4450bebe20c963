public import Objects
public import ReconcilerKit
public import Registry

/// The list of all built-in reconcilers, from which `--only` and the simulator select by name.
public enum BuiltInReconcilers {
  /// Returns the reconcilers of `keelson controller-manager`, in the order in which they are listed
  /// to users.
  ///
  /// Garbage collection and namespace deletion cover `kinds`. A simulation with few kinds watches
  /// only those, and omits the reconcilers that need others.
  ///
  /// `apiServers` is the information to publish about the API servers. `hasDNS` is whether the
  /// nodes run DNS servers.
  public static func controllerManagerReconcilers(
    of kinds: [Kind] = Kind.all, apiServers: APIServerInfo = APIServerInfo(),
    hasDNS: Bool = false, serviceRanges: ServiceRanges = ServiceRanges(),
    autoscaling: AutoscalerSettings = AutoscalerSettings(),
    signers: CertificateSigners = CertificateSigners(),
    balancers: BalancerSettings = BalancerSettings(), signToken: TokenSecretReconciler.Sign? = nil
  ) -> [any Reconciler] {
    let reconcilers: [any Reconciler] = [
      APIServiceReconciler(), AuthenticationTrustReconciler(apiServers),
      BootstrapPolicyReconciler(), RoleAggregationReconciler(), CustomAPIServiceReconciler(),
      CronJobReconciler(), CRDReconciler(), NodeCertificateApprover(), SigningRequestCleaner(),
      SigningReconciler(signers: signers), DaemonSetReconciler(),
      DeploymentReconciler(kinds: kinds), PodDispatcher(kinds: kinds),
      DisruptionReconciler(kinds: kinds), DrainReconciler(), EndpointSliceReconciler(),
      EndpointsMirror(), EndpointsReconciler(), FlowControlReconciler(),
      GarbageCollector(kinds: kinds), GatewayReconciler(),
      AutoscalerReconciler(autoscaling, kinds: kinds), IngressReconciler(), JobReconciler(),
      DNSServiceReconciler(isEnabled: hasDNS, ranges: serviceRanges),
      KubernetesServiceReconciler(ranges: serviceRanges, endpoints: apiServers.endpoints),
      LoadBalancerReconciler(balancers), MirrorPodReconciler(), NamespaceReconciler(kinds: kinds),
      NetworkRecordReconciler(kinds: kinds), NetworkPolicyReconciler(), NodeLeaseReconciler(),
      NodeLifecycleReconciler(), PodGarbageCollector(), PodSecurityReconciler(),
      PodStatusReconciler(),
      PolicyStatusReconciler(), QuotaReconciler(kinds: kinds), ReplicaSetReconciler(),
      ReplicaSetReconciler.replicationControllers, ResourceClaimReconciler(),
      RestartOnChangeReconciler(), ProcessRuntimeClassReconciler(), SystemPriorityClassReconciler(),
      RootCertificatePublisher(certificates: apiServers.rootCertificates),
      ServiceAccountReconciler(),
      TokenSecretReconciler(certificates: apiServers.rootCertificates, sign: signToken),
      ServiceAddressReconciler(ranges: serviceRanges), ServiceCIDRReconciler(),
      StatefulSetReconciler(), StorageProtection(), LocalStorageClassReconciler(),
      AttributesClassProtection(), VolumeBinder(), LocalProvisioner(), AttachDetachReconciler(),
      NodeStorageReconciler(), EphemeralClaimReconciler(), JobTTLReconciler(),
    ]
    let others = Set(Kind.all).subtracting(kinds).map(KeyCollection.objects)
    return reconcilers.filter { !$0.collections.contains(where: others.contains) }
  }

  /// Returns the reconcilers of `keelson scheduler`.
  public static func schedulerReconcilers(_ configuration: SchedulerConfiguration = .init())
    -> [any Reconciler]
  {
    [Scheduler(configuration)]
  }
}
