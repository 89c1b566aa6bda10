{{- if and (include "pando.enabled" .) (.Values.init).enabled -}}
{{- $name := include "pando.fullname" . -}}
{{- /* While TLS is optional, the pod for a bucket would connect without it, and so hold up the adoption. */ -}}
{{- $hasBucket := and .Values.backup.enabled .Values.backup.url (not .Values.tls.optional) -}}
{{- $holder := $hasBucket | empty | ternary (include "pando.backupHolder" .) "backups" -}}
{{- $lock := dict "name" "PANDO_BACKUP_LOCK" "value" "/zookeeper/backup-volume" -}}
{{- /* These tolerations replace the pod of a lost node at once. By default, Kubernetes waits five minutes. */ -}}
{{- $impatient := list -}}
{{- range list "unreachable" "not-ready" -}}
{{- $impatient = append $impatient (dict "key" (printf "node.kubernetes.io/%s" .) "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 0) -}}
{{- end -}}
{{- range $component := list "admin" $holder | compact | uniq }}
---
{{- if eq $component "admin" }}
# The administrator runs `pando` in this idle pod. No other pod has the key of the CA.
{{- else }}
# This idle pod watches the backups for `pando doctor`. If they are on a volume, it also serves `pando restore`, and needs that volume's node or zone.
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-{{ $component }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" $ | nindent 4 }}
spec:
  strategy:
    {{- if and (eq $component "admin") (eq $holder "admin") }}
    # A second pod might be on another node, which could not attach the volume of the backups.
    type: Recreate
    {{- else }}
    # Unlike Recreate, RollingUpdate does not wait for a pod on a lost node. The limits make Helm's --wait wait only for
    # the administrator's pod.
    type: RollingUpdate
    rollingUpdate: {{ eq $component "admin" | ternary "{maxSurge: 1, maxUnavailable: 0}" "{maxSurge: 0, maxUnavailable: 1}" }}
    {{- end }}
  selector:
    matchLabels:
      {{- include "pando.selectorLabels" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  template:
    {{- if and $hasBucket (eq $component $holder) }}
    {{- $pod := include "pando.backupPod" (merge (dict "component" $component "script" ($.Files.Get "files/hold-backup-lock.sh") "env" (list $lock)
        "endpoint" (include "pando.stayingEndpoints" $) "tolerations" $impatient) (pick $ "Values" "Release" "Chart" "Files")) | fromYaml }}
    {{- mergeOverwrite $pod (dict "metadata" (dict "annotations" (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "true"))
        "spec" (dict "restartPolicy" "Always" "terminationGracePeriodSeconds" 1)) | toYaml | nindent 4 }}
    {{- else }}
    metadata:
      labels: {{- include "pando.podLabels" (list $ $component) | nindent 8 }}
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
    spec:
      {{- include "pando.clientPod" (dict "Values" $.Values "Release" $.Release "tolerations" (eq $component $holder | ternary list $impatient)) | trim | nindent 6 }}
      # A longer grace period would only delay the stop: as the first process of a container, sleep or a shell ignores
      # TERM.
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $component }}
          {{- include "pando.jobContainer" $ | nindent 10 }}
          {{- if eq $component $holder }}
          {{- include "pando.shell" (list $ "hold-backup-lock") | nindent 10 }}
          {{- else }}
          command: [sleep]
          args: [infinity]
          {{- end }}
          workingDir: /etc/pando
          env:
            - name: PANDO_PROFILE
              value: /etc/pando/ensemble/admin.profile
            {{- if $holder }}
            - {{ toJson $lock }}
            {{- end }}
            {{- if eq $component $holder }}
            - {name: BACKUPS, value: /var/lib/backup}
            {{- end }}
          volumeMounts:
            - {name: ensemble, mountPath: /etc/pando/ensemble, readOnly: true}
            - {name: temporary, mountPath: /tmp}
            {{- if eq $component $holder }}
            - {name: backup, mountPath: /var/lib/backup, readOnly: true}
            {{- end }}
      volumes:
        - name: ensemble
          projected:
            defaultMode: 0440
            sources:
              {{- if eq $component "admin" }}
              - secret: {name: {{ $name }}-init-ca}
              {{- end }}
              - secret: {name: {{ $name }}-init-admin}
              - secret: {name: {{ $name }}-init-withdrawn, optional: true}
        - {name: temporary, emptyDir: {}}
        {{- if eq $component $holder }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ include "pando.backupClaim" $ | quote }}}}
        {{- end }}
    {{- end }}
{{- end }}
{{- end }}
