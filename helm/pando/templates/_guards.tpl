{{/* The parts of the volume claims that cannot be changed in a StatefulSet. */}}
{{- define "pando.volume" -}}
{{ printf "%s %s" .Values.persistence.size .Values.persistence.storageClassName | trim }}{{ with .Values.persistence.annotations }} {{ toJson . }}{{ end }}
{{- end -}}

{{/* The StatefulSet that the release has in the cluster, in JSON; {} if none is known. An upgrade also finds it under another name. */}}
{{- define "pando.running" -}}
{{- $running := dict -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- $isOwn := and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (regexMatch (printf "^%s-[0-9]+\\." $.Chart.Name) (get $labels "helm.sh/chart")) -}}
{{- if or (eq .metadata.name (include "pando.fullname" $)) (and $.Release.IsUpgrade $isOwn (not $running)) }}{{ $running = . }}{{ end -}}
{{- end -}}
{{ toJson $running }}
{{- end -}}

{{/* Rules that the schema cannot express. They are checked before any hook runs. Each message says what to do. */}}
{{- define "pando.guards" -}}
{{- if and (lt (int .Values.replicas) (int .Values.initialReplicas)) (not (include "pando.joins" .)) -}}
{{- fail (printf "replicas (%v) is less than initialReplicas (%v): set initialReplicas to %v too" .Values.replicas .Values.initialReplicas .Values.replicas) -}}
{{- end -}}
{{- if and .Values.tls.existingSecret .Values.tls.certManager.enabled -}}
{{- fail "tls.existingSecret and tls.certManager.enabled: only one of them can provide the certificate, not both" -}}
{{- end -}}
{{- if and .Values.admin.identities (not (include "pando.adminSecret" .)) -}}
{{- fail "admin.identities without admin.existingSecret: the chart's jobs could not administer the ensemble: give them a Secret" -}}
{{- end -}}
{{- $sasl := .Values.sasl | default dict -}}
{{- if and (or $sasl.strip $sasl.superUsers $sasl.required) (not (or $sasl.usersSecret $sasl.kerberosSecret)) -}}
{{- fail "sasl has no users: set sasl.usersSecret or sasl.kerberosSecret" -}}
{{- end -}}
{{- if and (or $sasl.superUsers $sasl.required) (not (include "pando.adminSecret" .)) -}}
{{- fail "sasl.superUsers or sasl.required without admin.existingSecret: the chart's jobs could not administer the ensemble: give them a Secret" -}}
{{- end -}}
{{- range $label, $_ := include "pando.serverLabels" . | fromYaml -}}
{{- if hasKey ($.Values.podLabels | default dict) $label -}}
{{- fail (printf "podLabels cannot set %s, by which the Services find the servers: use another label" $label) -}}
{{- end -}}
{{- end -}}
{{- range $flag, $instead := dict
      "id" "pod N is server N" "data-dir" "the data is on the volume of `persistence`"
      "from-zookeeper" "put the image for ZooKeeper into its own StatefulSet, and then use the values of `join`" "http-tls" "the probes follow tls.enabled"
      "initial-cluster" "set initialReplicas" "join" "set replicas, or join.servers" "join-as" "every pod is a voter, unless it waits for join.takeOver"
      "super-digest" "set admin.existingSecret" "cluster-id" "set clusterId" "machine" "it is the pod's node"
      "listen-client" "the port is 7400" "listen-peer" "the port is 7401" "listen-http" "the port is 7402" -}}
{{- if hasKey ($.Values.config | default dict) $flag -}}
{{- fail (printf "config.%s cannot be set, because the chart manages this flag: %s" $flag $instead) -}}
{{- end -}}
{{- end -}}
{{- range $label, $_ := .Values.commonLabels -}}
{{- if regexMatch "^(app.kubernetes.io/(name|instance|component|version|managed-by)|helm.sh/chart)$" $label -}}
{{- fail (printf "commonLabels cannot set %s, which the chart sets: use another label" $label) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.image.digest (contains "@" (.Values.image.tag | default "")) -}}
{{- fail "image.digest and image.tag both have a digest: remove that of the tag" -}}
{{- end -}}
{{- range list "podSecurityContext" "containerSecurityContext" -}}
{{- if not (get $.Values .) -}}
{{- fail (printf "%s cannot be empty: leave it out to get its defaults, or set single fields to null" .) -}}
{{- end -}}
{{- end -}}
{{- if regexMatch "^v?0\\.[1-5]\\." (.Values.image.tag | default "") -}}
{{- fail (printf "image.tag is %s, but this chart needs an image of 0.6.0 or later: upgrade with the chart and the image of 0.6.0 first" .Values.image.tag) -}}
{{- end -}}
{{- include "pando.requirements" . -}}
{{- $chosen := include "pando.chosenClusterId" . -}}
{{- $given := (.Values.init).clusterId -}}
{{- if and $chosen $given (ne $chosen (lower $given)) (not .Values.clusterId) -}}
{{- fail (printf "init.clusterId is %s, but this release has the ensemble %s: use its own values and Secrets, or adopt it (docs/production.md, Adopt a running ensemble)" $given $chosen) -}}
{{- end -}}
{{- /* After a refused upgrade, an uninstallation leaves the job that founds or restores. */ -}}
{{- range (lookup "batch/v1" "Job" .Release.Namespace "").items -}}
{{- if and $.Release.IsInstall (regexMatch (printf "^%s-(bootstrap|restore)-[a-z0-9]+$" (include "pando.fullname" $)) .metadata.name) (not (.status).conditions) -}}
{{- fail (printf "a job of an earlier installation could found or restore this one: run `kubectl -n %s delete job %s` first" $.Release.Namespace .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- include "pando.restoreGuards" . -}}
{{- include "pando.joinGuards" . -}}
{{- $running := include "pando.running" . | fromJson -}}
{{- if $running -}}
{{- if ne $running.metadata.name (include "pando.fullname" .) -}}
{{- fail (printf "the StatefulSet %s cannot become %s, which would start on empty volumes: keep nameOverride and fullnameOverride as they were" $running.metadata.name (include "pando.fullname" .)) -}}
{{- end -}}
{{- $formed := get ($running.metadata.annotations | default dict) "pando/initial-replicas" -}}
{{- if and $formed (gt (int .Values.initialReplicas) (int $formed)) -}}
{{- fail (printf "initialReplicas was %v when the ensemble was formed and cannot become %v: raise replicas alone, and the new servers join" $formed .Values.initialReplicas) -}}
{{- end -}}
{{- $volume := get ($running.metadata.annotations | default dict) "pando/volume" -}}
{{- if and $volume (ne $volume (include "pando.volume" .)) -}}
{{- fail (printf "persistence was `%s` and cannot become `%s` in an upgrade: docs/kubernetes.md, Grow the volumes, has the steps" $volume (include "pando.volume" .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
