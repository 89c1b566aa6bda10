{{/* The variables of a server's container. If a name is set more than once, `extraEnv` overrides `config`, which
overrides the chart. */}}
{{- define "pando.serverEnv" -}}
{{- $env := include "pando.chartEnv" . | fromYamlArray -}}
{{- range $entry := concat (include "pando.configEnv" . | fromYamlArray) (.Values.extraEnv | default list) -}}
{{- $others := list -}}
{{- range $env }}{{ if ne .name $entry.name }}{{ $others = append $others . }}{{ end }}{{ end -}}
{{- $env = append $others $entry -}}
{{- end -}}
{{- /* If nothing can have named an administrator, the chart's jobs have no credentials. */ -}}
{{- $isOpen := not (or .Values.extraEnvFrom (regexMatch "--(admin-[ci]|config|(sasl-)?super-)" (toString .Values.extraArgs))) -}}
{{- range $env -}}
{{- if has .name (list "PANDO_ADMIN_CREDENTIAL" "PANDO_ADMIN_IDENTITY" "PANDO_CONFIG" "PANDO_SASL_SUPER_USERS" "PANDO_SUPER_DIGEST") -}}
{{- $isOpen = false -}}
{{- end -}}
{{- end -}}
{{- if $isOpen }}{{ $env = append $env (dict "name" "PANDO_ADMIN_IDENTITY" "value" "world:anyone") }}{{ end -}}
{{- toYaml $env -}}
{{- end -}}

{{- define "pando.configEnv" -}}
{{- range $flag, $value := .Values.config }}
{{- if kindIs "slice" $value }}
{{- $value = join "," $value }}
{{- else if kindIs "float64" $value }}
{{- /* Helm reads the whole numbers of a file as floating-point numbers. */}}
{{- $value = int64 $value }}
{{- else if kindIs "bool" $value }}
{{- /* Helm reads `on` and `off` as booleans. */}}
{{- $value = ternary "on" "off" $value }}
{{- end }}
- name: PANDO_{{ $flag | upper | replace "-" "_" }}
  value: {{ include "pando.literal" (toString $value) }}
{{- end }}
{{- end -}}

{{- define "pando.chartEnv" -}}
{{- $outside := include "pando.outsideServers" . | fromYamlArray -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: PANDO_MACHINE
  valueFrom:
    fieldRef:
      fieldPath: spec.nodeName
# Kubernetes 1.35 and later copy this label from the node. Without it, the variable is empty.
- name: PANDO_ZONE
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['topology.kubernetes.io/zone']
{{- if include "pando.joins" . }}
{{ include "pando.joinEnv" . }}
{{- else }}
- name: INITIAL_REPLICAS
  value: {{ .Values.initialReplicas | quote }}
- name: INITIAL_CLUSTER
  value: {{ include "pando.initialCluster" . }}
{{- end }}
- name: PANDO_CLUSTER_ID
{{- with include "pando.givenClusterId" . }}
  value: {{ . | quote }}
{{- else }}
  valueFrom:
    configMapKeyRef:
      name: {{ include "pando.fullname" . }}-cluster-id
      key: cluster-id
      optional: true
{{- end }}
{{- include "pando.dnsEnv" . | nindent 0 }}
- name: CLIENT_SERVICE
  value: {{ include "pando.clientHost" . }}:{{ include "pando.clientServicePort" . }}
- name: JOIN_SERVICE
  value: {{ include "pando.joinHost" . }}:7401{{ range $outside }},{{ . }}{{ end }}
- name: PANDO_DATA_DIR
  value: /var/lib/pando/data
# `pando` in the pod sorts large subtrees in temporary files. An emptyDir would stop `kubectl drain`.
- name: TMPDIR
  value: /var/lib/pando
- name: PANDO_LISTEN_CLIENT
  value: 0.0.0.0:7400
- name: PANDO_LISTEN_PEER
  value: 0.0.0.0:7401
- name: PANDO_LISTEN_HTTP
  value: 0.0.0.0:7402
- name: PANDO_ADVERTISE_CLIENT
  value: $(POD_NAME).{{ include "pando.podDomain" . }}:7400
- name: PANDO_ADVERTISE_PEER
  value: $(POD_NAME).{{ include "pando.podDomain" . }}:7401
- name: PANDO_ADVERTISE_HTTP
  value: $(POD_NAME).{{ include "pando.podDomain" . }}:7402
{{- if .Values.zookeeper.enabled }}
- name: PANDO_LISTEN_ZOOKEEPER{{ if include "pando.requiresTls" . }}_TLS{{ end }}
  value: 0.0.0.0:{{ include "pando.zookeeperPort" . }}
{{- end }}
{{- if include "pando.addsZookeeperTlsPort" . }}
- name: PANDO_LISTEN_ZOOKEEPER_TLS
  value: 0.0.0.0:7404
{{- end }}
{{- if and (include "pando.requiresTls" .) (or .Values.zookeeper.plaintext (.Values.init).enabled) }}
- name: PANDO_LISTEN_ZOOKEEPER
  value: {{ .Values.zookeeper.plaintext | empty | ternary "none" "0.0.0.0:7403" }}
{{- end }}
{{- with include "pando.cliEnv" . | trim }}
{{- . | nindent 0 }}
{{- end }}
{{- if include "pando.hasTls" . }}
{{- if .Values.tls.clientCertificates }}
- name: PANDO_TLS_CLIENT_CA
  value: /etc/pando/tls/ca.crt
{{- end }}
{{- if .Values.tls.optional }}
- name: PANDO_TLS_OPTIONAL
  value: client,peer,http,zookeeper
{{- else if .Values.zookeeper.plaintext }}
{{- /* After a move, /zookeeper/config may send Curator to this port, with or without TLS. */}}
- name: PANDO_TLS_OPTIONAL
  value: zookeeper
{{- end }}
- name: HAS_PEER_CERTIFICATE
  value: "yes"
- name: PANDO_PEER_TLS_CA
  value: /etc/pando/tls/ca.crt
- name: PANDO_PEER_TLS_CERT
  value: /etc/pando/tls/tls.crt
- name: PANDO_PEER_TLS_KEY
  value: /etc/pando/tls/tls.key
# Only these names may act as peers, because applications may have certificates of the same CA.
- name: PANDO_PEER_NAMES
  value: "*.{{ include "pando.podDomain" . }}{{ range $outside }},{{ regexReplaceAll ":[0-9]+$" . "" | trimAll "[]" }}{{ end }}"
{{- end }}
{{- with include "pando.adminSecret" . }}
- name: PANDO_SUPER_DIGEST
  valueFrom:
    secretKeyRef:
      name: {{ . | quote }}
      key: super-digest
{{- if or (include "pando.requiresTls" $) ($.Values.init).enabled }}
# This setting only affects the founding of an ensemble. It does not change an existing one.
- name: PANDO_CLOSED_ROOT
  value: "on"
{{- end }}
{{- end }}
{{- if and (.Values.init).enabled (not .Values.tls.optional) }}
# The profiles of `pando add-admin` have such subjects.
- name: PANDO_SUPER_SUBJECT
  value: {{ printf "CN=admin-*,O=Pando %s" .Values.init.clusterId | quote }}
{{- end }}
{{- with .Values.admin.identities }}
- name: PANDO_ADMIN_IDENTITY
  value: {{ include "pando.literal" (join ";" .) }}
{{- end }}
{{- include "pando.saslEnv" . }}
{{- if .Values.auditLog.enabled }}
- name: PANDO_AUDIT_LOG
  value: "-"
{{- end }}
{{- end -}}
