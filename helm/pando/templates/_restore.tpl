{{/* The claim in a restore.from of the form pvc://CLAIM/FILE, or nothing. */}}
{{- define "pando.restoreClaim" -}}
{{- regexFind "^pvc://[^/]+" ((.Values.restore).from | default "") | trimPrefix "pvc://" -}}
{{- end -}}

{{/* The init containers of a server for restore.from. */}}
{{- define "pando.restoreContainers" -}}
{{- with $from := (.Values.restore).from -}}
{{- $claim := include "pando.restoreClaim" $ -}}
{{- $download := regexMatch "^(s3|https?)://" $from -}}
{{- $file := $download | ternary "/var/lib/restore/backup.snapshot" (regexReplaceAll "^pvc://[^/]+" $from "/var/lib/backup") -}}
- name: restore-plan
  {{- include "pando.jobContainer" $ | nindent 2 }}
  {{- include "pando.shell" (list $ "restore-plan") | nindent 2 }}
  env:
    {{- include "pando.serverEnv" $ | nindent 4 }}
    - {name: RESTORE_DIR, value: /var/lib/restore}
  volumeMounts:
    - {name: data, mountPath: /var/lib/pando}
    - {name: restore, mountPath: /var/lib/restore}
    {{- include "pando.cliMounts" $ | nindent 4 }}
    {{- with $.Values.extraVolumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- if $download }}
- name: restore-download
  {{- include "pando.rcloneContainer" $ | nindent 2 }}
  {{- include "pando.shell" (list $ "restore-download") | nindent 2 }}
  env:
    - {name: RESTORE_DIR, value: /var/lib/restore}
    - {name: RESTORE_FILE, value: {{ $file }}}
    - {name: RESTORE_URL, value: {{ include "pando.literal" $from }}}
    {{- include "pando.rcloneEnv" (dict "Values" $.Values "optional" true) | nindent 4 }}
  volumeMounts:
    - {name: restore, mountPath: /var/lib/restore}
    {{- include "pando.rcloneMounts" $ | nindent 4 }}
{{- end }}
- name: restore
  image: {{ include "pando.image" $ }}
  imagePullPolicy: {{ $.Values.image.pullPolicy }}
  securityContext: {{- include "pando.containerSecurityContext" $ | nindent 4 }}
  # It loads the whole tree, as the server does.
  resources: {{- toYaml $.Values.resources | nindent 4 }}
  {{- include "pando.shell" (list $ "restore") | nindent 2 }}
  env:
    - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: PANDO_DATA_DIR, value: /var/lib/pando/data}
    - {name: RESTORE_DIR, value: /var/lib/restore}
    - {name: RESTORE_FILE, value: {{ include "pando.literal" $file }}}
    {{- with $.Values.restore.above }}
    - {name: RESTORE_ABOVE, value: {{ int64 . | quote }}}
    {{- end }}
  volumeMounts:
    - {name: data, mountPath: /var/lib/pando}
    - {name: restore, mountPath: /var/lib/restore}
    {{- if $claim }}
    - {name: restore-source, mountPath: /var/lib/backup, readOnly: true}
    {{- else if not $download }}
    {{- toYaml $.Values.extraVolumeMounts | nindent 4 }}
    {{- end }}
{{- end -}}
{{- end -}}

{{- define "pando.restoreVolumes" -}}
{{- if (.Values.restore).from -}}
- name: restore
  emptyDir: {}
{{- with include "pando.restoreClaim" . }}
- name: restore-source
  persistentVolumeClaim:
    claimName: {{ . | quote }}
    readOnly: true
{{- end }}
{{ include "pando.rcloneVolumes" (dict "Values" .Values "optional" true) }}
{{- end -}}
{{- end -}}

{{/* Refuses a restore that would not take place. */}}
{{- define "pando.restoreGuards" -}}
{{- with $from := (.Values.restore).from -}}
{{- $name := include "pando.fullname" $ -}}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $name -}}
{{- /* A wrong source can be corrected while no server is ready. */ -}}
{{- $before := dig "metadata" "annotations" "pando/restored-from" "" . -}}
{{- if or (not $before) (and (ne $before (sha256sum $from)) (.status).readyReplicas) -}}
{{- fail "restore.from never replaces the data of an existing release: install a new one" -}}
{{- end -}}
{{- else -}}
{{- range $id := untilStep 1 10 1 -}}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $id) -}}
{{- fail (printf "restore.from needs new volumes, but the claim data-%s-%d exists: choose another name for the release, or delete its old claims. To use their data, remove restore.from" $name $id) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $claim := include "pando.restoreClaim" $ -}}
{{- $modes := ((lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim).spec).accessModes -}}
{{- if and $modes (gt (int $.Values.replicas) 1) (not (contains "Many" (join "," $modes))) -}}
{{- fail (printf "only one node can mount the claim %s of restore.from: install with replicas=1 and initialReplicas=1, then remove restore.from and raise replicas" $claim) -}}
{{- end -}}
{{- end -}}
{{- if hasPrefix "/" $from -}}
{{- $mounted := false -}}
{{- range $.Values.extraVolumeMounts -}}
{{- $mounted = or $mounted (hasPrefix (printf "%s/" (clean .mountPath)) (printf "%s/" $from)) -}}
{{- end -}}
{{- if not $mounted -}}
{{- fail "restore.from is a path, but none of extraVolumeMounts contains it: mount it, or use pvc://CLAIM/FILE" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
