{{- $from := (.Values.restore).from -}}
{{- $name := include "pando.fullname" . -}}
{{- if and (include "pando.enabled" .) $from (not ((include "pando.running" . | fromJson).status).readyReplicas) -}}
{{- $claim := regexFind "^pvc://[^/]+" $from | trimPrefix "pvc://" -}}
{{- $download := regexMatch "^(s3|https?)://" $from -}}
{{- $file := $download | ternary "/var/lib/backup/backup.snapshot" (regexReplaceAll "^pvc://[^/]+" $from "/var/lib/backup") -}}
{{- $ownFolder := .Values.backup.url | default (printf "pvc://%s" (include "pando.backupClaim" .)) | trimSuffix "/" -}}
{{- $own := eq $from (printf "%s/%s" $ownFolder (base $from)) | ternary (base $from) "" | include "pando.literal" -}}
# This job is not a hook, because `helm install --wait` would run a hook only after the servers are ready. Jobs are immutable,
# so its name has a hash of the values. If Helm sees the cluster, the name is random, because an uninstallation may leave the job.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore-{{ list .Values .Chart.Version (and (include "pando.serverClaims" .) (randAlphaNum 8)) | toJson | sha256sum | trunc 5 }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  template:
    metadata: {{- include "pando.jobMetadata" (list . "restore") | nindent 6 }}
    spec:
      {{- include "pando.jobPod" . | nindent 6 }}
      {{- with and $claim (eq $claim (include "pando.backupClaim" .)) (include "pando.backupAffinity" .) }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- if $download }}
      initContainers:
        - name: download
          {{- include "pando.rcloneContainer" . | nindent 10 }}
          {{- include "pando.shell" (list . "restore-download") | nindent 10 }}
          env:
            - {name: RESTORE_FILE, value: {{ $file }}}
            - {name: RESTORE_URL, value: {{ include "pando.literal" $from }}}
            - {name: OWN_BACKUP, value: {{ $own }}}
            {{- include "pando.rcloneEnv" . | nindent 12 }}
          volumeMounts:
            - {name: restore-source, mountPath: /var/lib/backup}
            {{- include "pando.rcloneMounts" . | nindent 12 }}
      {{- else if and (not $claim) .Values.initContainers }}
      # One of these may fetch the file.
      initContainers: {{- toYaml .Values.initContainers | nindent 8 }}
      {{- end }}
      containers:
        - name: restore
          {{- include "pando.jobContainer" . | nindent 10 }}
          {{- include "pando.shell" (list . "restore") | nindent 10 }}
          env:
            - {name: RESTORE_FILE, value: {{ include "pando.literal" $file }}}
            - {name: OWN_BACKUP, value: {{ $own }}}
            - {name: RESTORE_ABOVE, value: {{ .Values.restore.above | int64 | quote }}}
            - name: PANDO_ENDPOINTS
              value: {{ regexReplaceAll "[0-9]+=([^,]*):7401" (include "pando.initialCluster" .) "${1}:7400" | quote }}
            {{- include "pando.cliEnv" . | nindent 12 }}
          volumeMounts:
            {{- if or $claim $download }}
            - {name: restore-source, mountPath: /var/lib/backup, readOnly: true}
            {{- else }}
            {{- toYaml .Values.extraVolumeMounts | nindent 12 }}
            {{- end }}
            {{- include "pando.cliMounts" . | nindent 12 }}
      volumes:
        {{- if $claim }}
        - {name: restore-source, persistentVolumeClaim: {claimName: {{ $claim | quote }}, readOnly: true}}
        {{- else if $download }}
        - {name: restore-source, emptyDir: {}}
        {{- include "pando.rcloneVolumes" . | nindent 8 }}
        {{- else }}
        {{- toYaml (append (.Values.extraVolumes | default list) (dict "name" "data" "emptyDir" dict)) | nindent 8 }}
        {{- end }}
        {{- include "pando.cliVolumes" . | nindent 8 }}
{{- end }}
