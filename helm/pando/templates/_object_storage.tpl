{{/* What a container needs to run rclone. */}}
{{- define "pando.rcloneContainer" -}}
image: {{ (.Values.objectStorage).image | default "rclone/rclone:1.73.3" | quote }}
{{ include "pando.smallContainer" . }}
{{- end -}}

{{- define "pando.rcloneEnv" -}}
{{- $storage := .Values.objectStorage | default dict -}}
{{- /* Kubernetes repeats what has failed. Checking the bucket would need the permission to create it. */ -}}
{{- $options := dict "config" "/dev/null" "retries" 1 "low-level-retries" 5 "s3-no-check-bucket" true "s3-provider" "Other"
      "s3-env-auth" ($storage.workloadIdentity | default false) -}}
{{- with $storage.endpoint }}{{ $_ := set $options "s3-endpoint" . }}{{ end -}}
{{- with $storage.region }}{{ $_ := set $options "s3-region" . }}{{ end -}}
{{- if $storage.caSecret }}{{ $_ := set $options "ca-cert" "/etc/pando/object-storage/ca.crt" }}{{ end -}}
{{- range $flag, $value := $storage.options }}{{ $_ := set $options $flag $value }}{{ end -}}
{{- range $flag, $value := $options }}
- name: RCLONE_{{ $flag | upper | replace "-" "_" }}
  value: {{ include "pando.literal" (toString $value) }}
{{- end }}
{{- if $storage.existingSecret }}
{{- range list "ACCESS_KEY_ID" "SECRET_ACCESS_KEY" }}
- name: RCLONE_S3_{{ . }}
  valueFrom:
    secretKeyRef:
      name: {{ $storage.existingSecret | quote }}
      key: AWS_{{ . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "pando.rcloneMounts" -}}
{{- if (.Values.objectStorage).caSecret -}}
- name: object-storage
  mountPath: /etc/pando/object-storage
  readOnly: true
{{- end -}}
{{- end -}}

{{- define "pando.rcloneVolumes" -}}
{{- with (.Values.objectStorage).caSecret -}}
- name: object-storage
  secret:
    secretName: {{ . | quote }}
{{- end -}}
{{- end -}}
