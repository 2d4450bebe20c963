/// Results of Kubernetes 1.33 with raised client limits and 10 fake nodes on a two-core machine.
/// They were recorded separately, not measured by these programs.
public enum RecordedKubernetes {
  public static let createMilliseconds = 2.6
  public static let getMilliseconds = 1.5
  /// The rate at which 20 clients create 1,000 pods.
  public static let podsPerSecond = 239.0
  /// The time from the first create until 1,000 pods are running.
  public static let thousandPodsSeconds = 7.0
  /// The time until a Deployment with 500 replicas is ready.
  public static let deploymentUpSeconds = 4.2
  /// The time until all of its pods are deleted.
  public static let deploymentDownSeconds = 1.5
  public static let memoryMebibytes = 480.0
}
