public import Objects
public import ReconcilerKit
public import Registry

/// Every reconciler by its name: what `--only` names and what a simulation starts.
public enum ReconcilerTable {
  /// Those of `keelson controller-manager`, in the order in which they are listed to users.
  ///
  /// Garbage is collected and namespaces are emptied of `kinds`: a simulation that has few kinds
  /// need not follow them all, and is spared the reconcilers of kinds that it lacks.
  ///
  /// `apiServers`: what the cluster is told of them. `hasDNS`: the nodes run name servers.
  public static func controllerManager(
    of kinds: [Kind] = Kind.all, apiServers: APIServerInfo = APIServerInfo(),
    hasDNS: Bool = false, serviceRanges: ServiceRanges = ServiceRanges(),
    autoscaling: AutoscalerSettings = AutoscalerSettings(),
    signers: CertificateSigners = CertificateSigners(),
    balancers: BalancerSettings = BalancerSettings(), signToken: TokenSecrets.Sign? = nil
  ) -> [any Reconciler] {
    let reconcilers: [any Reconciler] = [
      APIServiceReconciler(),
      AuthenticationTrustReconciler(apiServers),
      BootstrapPolicyReconciler(),
      RoleAggregation(),
      CustomAPIServices(),
      CronJobReconciler(),
      DefinitionReconciler(),
      NodeCertificateApprover(),
      SigningRequestCleaner(),
      SigningReconciler(signers: signers),
      DaemonSetReconciler(),
      DeploymentReconciler(kinds: kinds),
      Dispatcher(kinds: kinds),
      DisruptionReconciler(kinds: kinds),
      DrainReconciler(),
      EndpointSliceReconciler(),
      EndpointsMirror(),
      EndpointsReconciler(),
      FlowControlReconciler(),
      GarbageCollector(kinds: kinds),
      GatewayReconciler(),
      AutoscalerReconciler(autoscaling, kinds: kinds),
      IngressReconciler(),
      JobReconciler(),
      DNSServiceReconciler(isEnabled: hasDNS),
      KubernetesServiceReconciler(endpoints: apiServers.endpoints),
      LoadBalancerReconciler(balancers),
      MirrorPods(),
      NamespaceReconciler(kinds: kinds),
      NetworkReconciler(kinds: kinds),
      NetworkPolicyReconciler(),
      NodeLeases(),
      NodeLifecycle(),
      PodGarbageCollector(),
      PodStatusReconciler(),
      PolicyStatusReconciler(),
      QuotaReconciler(kinds: kinds),
      ReplicaSetReconciler(),
      ReplicaSetReconciler.replicationControllers,
      ResourceClaimReconciler(),
      RestartOnChange(),
      ProcessClassReconciler(),
      SystemClassReconciler(),
      RootCertificatePublisher(certificates: apiServers.rootCertificates),
      ServiceAccountReconciler(),
      TokenSecrets(certificates: apiServers.rootCertificates, sign: signToken),
      ServiceAddressReconciler(ranges: serviceRanges),
      ServiceCIDRReconciler(),
      StatefulSetReconciler(),
      StorageProtection(),
      LocalClassReconciler(),
      AttributesClassProtection(),
      VolumeBinder(),
      LocalProvisioner(),
      AttachDetach(),
      NodeStorage(),
      EphemeralClaims(),
      JobExpiry(),
    ]
    let others = Set(Kind.all).subtracting(kinds).map(Collection.objects)
    return reconcilers.filter { !$0.collections.contains(where: others.contains) }
  }

  /// Those of `keelson scheduler`.
  public static func scheduler(_ configuration: SchedulerConfiguration = .init())
    -> [any Reconciler]
  {
    [Scheduler(configuration)]
  }
}
