{{- /* After the loss of a node, the manual tells the operator to apply only this file, because the chart refuses an
upgrade while a server is down. */ -}}
{{- $claim := printf "%s-backup" (include "pando.fullname" .) -}}
{{- $there := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim -}}
{{- $volume := printf "%s %s" .Values.backup.persistence.size .Values.backup.persistence.storageClassName | trim -}}
{{- $isUsed := and (include "pando.backupClaim" .) (not .Values.backup.persistence.existingClaim) -}}
{{- /* A claim that is no longer used stays in the release while it needs no change: Helm 3 could not roll back to it otherwise. */ -}}
{{- $stays := and (eq (dig "status" "phase" "" $there) "Bound") (eq (dig "metadata" "annotations" "pando/volume" "" $there) $volume) -}}
{{- /* Charts before 0.6.0 have created the claim as a hook. Helm refuses to take such an object into the release, so it stays as it is. */ -}}
{{- $isOwn := or (not $there) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $there) .Release.Name) -}}
{{- if and (include "pando.enabled" .) $isOwn (or $isUsed $stays) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
  annotations:
    pando/volume: {{ $volume | quote }}
    # Backups must outlive the release.
    {{- include "pando.kept" . | nindent 4 }}
    # The claim belongs to the release even if kubectl has created it.
    meta.helm.sh/release-name: {{ .Release.Name | quote }}
    meta.helm.sh/release-namespace: {{ .Release.Namespace | quote }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.backup.persistence.storageClassName }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.backup.persistence.size | quote }}
{{- if and $isUsed (not (include "pando.backupHolder" .)) }}
{{- $pod := include "pando.claimingPod" . }}
---
# Helm's --wait and Argo CD wait until the claim has a volume, and most storage classes create one only when a pod
# mounts the claim. This job provides that pod. Jobs are immutable, so its name has a hash of the pod's template.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "pando.fullname" . }}-claim-{{ sha256sum $pod | trunc 5 }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
