{{/* Empty if the chart renders nothing. Every template asks this first, so it also refuses the defaults of a chart before
0.6.0, which `helm upgrade --reuse-values` passes on from one revision to the next. */}}
{{- define "pando.enabled" -}}
{{- if or (not (hasKey .Values "enabled")) (hasKey .Values.backup.persistence "hook") -}}
{{- fail "the values are those of a chart before 0.6.0: remove backup.persistence.hook if you have set it, and use --reset-then-reuse-values instead of --reuse-values" -}}
{{- end -}}
{{- if .Values.enabled }}true{{ end -}}
{{- end -}}

{{/* Name of all objects: the name of the release, with "pando" in it. Short enough for the labels made of pod names (63).
The name of a Service has no dot and begins with a letter. */}}
{{- define "pando.fullname" -}}
{{- $release := .Release.Name | replace "." "-" -}}
{{- $name := .Values.nameOverride | default "pando" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if regexMatch "^[0-9]" $release -}}
{{- printf "%s-%s" $name $release | trunc 40 | trimAll "-" -}}
{{- else if contains $name $release -}}
{{- $release | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" ($release | trunc (int (sub 39 (len $name))) | trimSuffix "-") $name -}}
{{- end -}}
{{- end -}}

{{/* A version as the value of a label, which has no "+", at most 63 characters, and a letter or digit at each end. */}}
{{- define "pando.labelValue" -}}
{{ . | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
{{- end -}}

{{/* Text as the value of a variable, in which Kubernetes would replace $(NAME) and $$. */}}
{{- define "pando.literal" -}}
{{ . | replace "$" "$$" | quote }}
{{- end -}}

{{- define "pando.selectorLabels" -}}
app.kubernetes.io/name: {{ .Values.nameOverride | default "pando" | toYaml }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Labels of the servers, but not of the chart's jobs. */}}
{{- define "pando.serverLabels" -}}
{{ include "pando.selectorLabels" . }}
app.kubernetes.io/component: server
{{- end -}}

{{- define "pando.labels" -}}
{{ include "pando.selectorLabels" . }}
app.kubernetes.io/version: {{ include "pando.labelValue" (.Values.image.tag | default .Chart.AppVersion | splitList "@" | first) }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "pando.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The same with the labels of one object, which win: (list . LABELS). */}}
{{- define "pando.labelsWith" -}}
{{ merge dict (index . 1 | default dict) (include "pando.labels" (first .) | fromYaml) | toYaml }}
{{- end -}}

{{/* Annotations with which neither Helm nor Argo CD ever deletes an object. */}}
{{- define "pando.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end -}}

{{/* Labels of a pod: (list . COMPONENT). */}}
{{- define "pando.podLabels" -}}
{{- $values := (first .).Values -}}
{{ include "pando.selectorLabels" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- with merge dict (eq (last .) "server" | ternary $values.podLabels dict | default dict) ($values.commonLabels | default dict) }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* Metadata of a job's pod: (list . COMPONENT). */}}
{{- define "pando.jobMetadata" -}}
labels: {{- include "pando.podLabels" . | nindent 2 }}
{{- with ((first .).Values.jobs).podAnnotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* A tag has no "+" either. */}}
{{- define "pando.image" -}}
{{- $tagged := printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion | replace "+" "_") -}}
{{ list $tagged .Values.image.digest | compact | join "@" | quote }}
{{- end -}}

{{/* The affinity of the servers' pods, as a mapping. */}}
{{- define "pando.serverAffinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "pando.serverLabels" . | fromYaml)) -}}
{{- if .Values.oneServerPerNode -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $required (append (get $anti $required | default list) $term)) -}}
{{- else if has (dict "topologyKey" $term.topologyKey "whenUnsatisfiable" "ScheduleAnyway") (.Values.topologySpread | default list) -}}
{{- /* The scheduler ignores all preferred spreads on a node that lacks the key of one, such as a zone. */ -}}
{{- $preferred := "preferredDuringSchedulingIgnoredDuringExecution" -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $preferred (append (get $anti $preferred | default list) (dict "weight" 100 "podAffinityTerm" $term))) -}}
{{- end -}}
{{ toYaml $affinity }}
{{- end -}}

{{/* Full DNS names of the Services. */}}
{{- define "pando.clientHost" -}}
{{ include "pando.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}
{{- define "pando.joinHost" -}}
{{ include "pando.fullname" . }}-join.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}
{{/* Domain of the pods: pod N is at FULLNAME-N.DOMAIN. */}}
{{- define "pando.podDomain" -}}
{{ include "pando.fullname" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "pando.initialCluster" -}}
{{- $members := list -}}
{{- range $id := untilStep 1 (int (add1 .Values.initialReplicas)) 1 -}}
{{- $members = append $members (printf "%d=%s-%d.%s:7401" $id (include "pando.fullname" $) $id (include "pando.podDomain" $)) -}}
{{- end -}}
{{- join "," $members -}}
{{- end -}}

{{/* Variables with which a script finds the pods: server N is at $POD_PREFIX$N.$POD_DOMAIN. The name of the Kubernetes API always exists. */}}
{{- define "pando.dnsEnv" -}}
- name: POD_PREFIX
  value: {{ include "pando.fullname" . }}-
- name: POD_DOMAIN
  value: {{ include "pando.podDomain" . }}
- name: KNOWN_HOST
  value: kubernetes.default.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* Client addresses of the servers that the release has after a change. */}}
{{- define "pando.stayingEndpoints" -}}
{{- $endpoints := list -}}
{{- $first := include "pando.firstId" . | int -}}
{{- range $id := untilStep $first (int (add $first .Values.replicas)) 1 -}}
{{- $endpoints = append $endpoints (printf "%s-%d.%s:7400" (include "pando.fullname" $) $id (include "pando.podDomain" $)) -}}
{{- end -}}
{{- join "," $endpoints -}}
{{- end -}}

{{/* A shell script as an indented block: (list . FILE INDENT). */}}
{{- define "pando.script" -}}
{{- $text := (index . 0).Files.Get (index . 1) | trim | nindent (index . 2) -}}
{{- regexReplaceAll "(?m) +$" $text "" -}}
{{- end -}}

{{/* The command of a container that runs scripts of files/ in one shell: (list . NAME...). */}}
{{- define "pando.shell" -}}
command: [/bin/sh, -euc]
args:
  - |
    {{- range rest . }}
    {{- include "pando.script" (list (first $) (printf "files/%s.sh" .) 4) }}
    {{- end }}
{{- end -}}

{{/* Name of the pods' service account; empty for the default one of the namespace. */}}
{{- define "pando.serviceAccount" -}}
{{- with .Values.serviceAccount -}}
{{- .name | default (.create | default false | ternary (include "pando.fullname" $) "") -}}
{{- end -}}
{{- end -}}

{{/* Common to the pods of all jobs. With `optional`, the job runs before Helm creates the chart's service account. */}}
{{- define "pando.jobPod" -}}
restartPolicy: Never
{{- include "pando.clientPod" . }}
{{- end -}}

{{/* Common to the jobs, the console and the administrator's pod. The context may have further `tolerations`. */}}
{{- define "pando.clientPod" -}}
{{- with include "pando.serviceAccount" . }}
{{- if or (not $.optional) (not $.Values.serviceAccount.create) (lookup "v1" "ServiceAccount" $.Release.Namespace .) }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- end }}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with concat (.Values.tolerations | default list) (.tolerations | default list) }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- end -}}

{{- define "pando.jobContainer" -}}
image: {{ include "pando.image" . }}
{{ include "pando.smallContainer" . }}
{{- end -}}

{{- define "pando.smallContainer" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.containerSecurityContext | nindent 2 }}
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 256Mi
{{- end -}}

{{/* Not empty if the servers have a certificate. */}}
{{- define "pando.hasTls" -}}
{{ if or .Values.tls.enabled (.Values.init).enabled }}true{{ end }}
{{- end -}}

{{/* Name of the Secret with the servers' certificate. */}}
{{- define "pando.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-%s" (include "pando.fullname" .) ((.Values.init).enabled | empty | ternary "tls" "init-tls")) }}
{{- end -}}

{{/* The key of that Secret with which clients verify the servers. Under an intermediate CA, the ca.crt of `pando init` may lack the root. */}}
{{- define "pando.trustKey" -}}
{{ (.Values.init).enabled | empty | ternary "ca.crt" "trust.crt" }}
{{- end -}}

{{/* Name of the Secret with the superuser's password; empty if there is none. An adopted release may still name its former one. */}}
{{- define "pando.adminSecret" -}}
{{ if (.Values.init).enabled }}{{ include "pando.fullname" . }}-init-admin{{ else }}{{ .Values.admin.existingSecret | default "" }}{{ end }}
{{- end -}}

{{/* Names for which the certificate must be valid: the pods, the Services, and localhost within a pod. */}}
{{- define "pando.tlsNames" -}}
- {{ printf "*.%s" (include "pando.podDomain" .) | quote }}
- {{ include "pando.clientHost" . }}
- {{ include "pando.fullname" . }}.{{ .Release.Namespace }}.svc
- {{ include "pando.fullname" . }}.{{ .Release.Namespace }}
- {{ include "pando.fullname" . | quote }}
- {{ include "pando.joinHost" . }}
- localhost
{{- $addresses := include "pando.tlsAddresses" . | fromYamlArray }}
{{- range .Values.tls.extraNames }}
{{- if not (has . $addresses) }}
- {{ . | quote }}
{{- end }}
{{- end }}
{{- end -}}
{{- define "pando.tlsAddresses" -}}
- 127.0.0.1
{{- range .Values.tls.extraNames }}
{{- if regexMatch "^[0-9.]+$|:" . }}
- {{ . | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Not empty if the servers refuse plaintext. */}}
{{- define "pando.requiresTls" -}}
{{ if and (include "pando.hasTls" .) (not .Values.tls.optional) }}true{{ end }}
{{- end -}}

{{/* Port for ZooKeeper clients: only with TLS if the other ports require it. */}}
{{- define "pando.zookeeperPort" -}}
{{ include "pando.requiresTls" . | empty | ternary 7403 7404 }}
{{- end -}}

{{/* Not empty if the pods have 7404 besides that port. The files of `pando add-app` name it, also while TLS is still optional. */}}
{{- define "pando.addsZookeeperTlsPort" -}}
{{ if and (.Values.init).enabled .Values.zookeeper.enabled .Values.tls.optional }}true{{ end }}
{{- end -}}

{{/* Ports of the Service for clients. */}}
{{- define "pando.clientServicePort" -}}
{{ (.Values.service.ports).client | default 7400 }}
{{- end -}}
{{- define "pando.zookeeperServicePort" -}}
{{ (.Values.service.ports).zookeeper | default (include "pando.zookeeperPort" .) }}
{{- end -}}

{{/* Variables, mounts and volumes with which `pando` in a pod can connect and administer. It presents the servers' certificate, and
expects the name of the client Service, for which every server's certificate is valid. Each may be empty. While TLS is
optional, `pando` does not use it, because some servers may not have it yet. */}}
{{- define "pando.cliEnv" -}}
{{- if include "pando.requiresTls" . -}}
- name: PANDO_TLS_CA
  value: /etc/pando/tls/{{ include "pando.trustKey" . }}
- name: PANDO_TLS_CERT
  value: /etc/pando/tls/tls.crt
- name: PANDO_TLS_KEY
  value: /etc/pando/tls/tls.key
- name: PANDO_TLS_SERVER_NAME
  value: {{ include "pando.clientHost" . }}
{{ end -}}
{{- if include "pando.adminSecret" . -}}
- name: PANDO_AUTH_FILE
  value: /etc/pando/admin/credentials
{{- end -}}
{{- end -}}
{{- define "pando.cliMounts" -}}
{{- if include "pando.hasTls" . -}}
- name: tls
  mountPath: /etc/pando/tls
  readOnly: true
{{ end -}}
{{- if include "pando.adminSecret" . -}}
- name: admin
  mountPath: /etc/pando/admin
  readOnly: true
{{- end -}}
{{- end -}}
{{- define "pando.cliVolumes" -}}
{{- if and (.Values.init).enabled $.withWithdrawals -}}
{{- /* The withdrawals have a Secret of their own, so that applying older Secrets again does not take them back. */ -}}
- name: tls
  projected:
    defaultMode: 0440
    sources:
      - secret: {name: {{ include "pando.tlsSecret" . | quote }}}
      - secret: {name: {{ include "pando.fullname" . }}-init-withdrawn, optional: true}
{{ else if include "pando.hasTls" . -}}
- name: tls
  secret:
    secretName: {{ include "pando.tlsSecret" . | quote }}
    defaultMode: 0440
    {{- if $.optional }}
    optional: true
    {{- end }}
{{ end -}}
{{- with include "pando.adminSecret" . -}}
- name: admin
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
    {{- if $.optional }}
    optional: true
    {{- end }}
    items:
      - key: credentials
        path: credentials
{{- end -}}
{{- end -}}
